package sessioncluster.loader;

import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/** The threads without which the app serves nobody, and which nothing replaces when an error ends them. */
final class VitalThreads {

    private static final Pattern OF_TOMCAT = Pattern.compile("https?-.*-(Acceptor|Poller|ClientPoller)(-\\d+)?");
    // Undertow's I/O threads, and the event loops of WebFlux and the Redis clients. They close their connections as they end.
    private static final Pattern OF_OTHERS =
            Pattern.compile("XNIO-\\d+ (Accept|I/O-\\d+)|(reactor-http|lettuce-\\w+EventLoop|redisson-netty)-.*");

    private final Set<Thread> known = new HashSet<>();

    /** Returns a thread that has ended since an earlier call has seen it, or null. */
    Thread findEnded() {
        Thread[] running = new Thread[2 * Thread.activeCount()];
        for (int index = Thread.enumerate(running) - 1; index >= 0; index--) {
            meet(running[index]);
        }
        for (Thread thread : known) {
            if (!thread.isAlive()) {
                known.remove(thread);
                return thread;
            }
        }
        return null;
    }

    private void meet(Thread thread) {
        if (OF_TOMCAT.matcher(thread.getName()).matches() && known.add(thread)) {
            thread.setUncaughtExceptionHandler(new LoopResumer());
        } else if (OF_OTHERS.matcher(thread.getName()).matches()) {
            known.add(thread);
        }
    }
}
