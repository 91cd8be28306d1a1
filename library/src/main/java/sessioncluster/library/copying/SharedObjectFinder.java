package sessioncluster.library.copying;

import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import org.apache.catalina.session.StandardSession;

/** Finds sessions that share a mutable object. After a move to another JVM, each would have a separate copy. */
public final class SharedObjectFinder {

    private static final int FREE_BYTES_PER_OBJECT = 256;

    public final Map<StandardSession, Obstacle> found = new HashMap<>();

    private final Map<Object, StandardSession> owners = new IdentityHashMap<>();

    /** Returns whether the table of the objects seen so far is still small next to the free heap. */
    public boolean hasRoom() {
        return (long) owners.size() * FREE_BYTES_PER_OBJECT < Heap.free();
    }

    public void add(StandardSession session, Packing packing) {
        for (Map.Entry<Object, Object> each : packing.state) {
            StandardSession first = owners.putIfAbsent(each.getKey(), session);
            boolean isNews = first != null && first != session && !(found.containsKey(first) && found.containsKey(session));
            // A login can copy all attributes to a new session and end the old session. An object then seems to be
            // shared, although only the new session uses it. So report the object only if the session `first` still has
            // attributes, which an ended session does not.
            if (isNews && !Packing.attributesOf(first).isEmpty()) {
                Obstacle obstacle = Obstacle.shared(each.getKey().getClass().getName(), Packing.describe(each.getValue()));
                found.putIfAbsent(first, obstacle);
                found.putIfAbsent(session, obstacle);
            }
        }
    }
}
