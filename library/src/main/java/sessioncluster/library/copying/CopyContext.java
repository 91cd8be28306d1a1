package sessioncluster.library.copying;

/** What a JVM must know about itself in order to serialize or load a session. */
public final class CopyContext {

    public final AppCode code = new AppCode();
    public final Singletons singletons = new Singletons(code);
    public final Heap heap;

    public CopyContext(Heap heap) {
        this.heap = heap;
    }
}
