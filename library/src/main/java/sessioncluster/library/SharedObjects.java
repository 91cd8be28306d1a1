package sessioncluster.library;

import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import org.apache.catalina.session.StandardSession;

/** Finds the sessions that share an object which can change. Each would get its own copy of it. */
final class SharedObjects {

    final Map<StandardSession, Obstacle> found = new HashMap<>();

    private final Map<Object, StandardSession> owners = new IdentityHashMap<>();

    void add(StandardSession session, Packing packing) {
        for (Map.Entry<Object, Object> each : packing.state) {
            StandardSession first = owners.putIfAbsent(each.getKey(), session);
            boolean isNews = first != null && first != session && !(found.containsKey(first) && found.containsKey(session));
            // A login may have ended the first one meanwhile, and passed its attributes on.
            if (isNews && !Packing.attributesOf(first).isEmpty()) {
                Obstacle obstacle = Obstacle.shared(each.getKey().getClass().getName(), Packing.describe(each.getValue()));
                found.putIfAbsent(first, obstacle);
                found.putIfAbsent(session, obstacle);
            }
        }
    }
}
