package sessioncluster.library;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;

/** Tells real visitors from the kit's test visitors, whose sessions are never counted. */
final class Visitors {

    /** When a test session goes along with the real ones. Files contain these names. */
    enum Travel {
        NEVER,
        NEXT_HANDOVER,
        // After the order `keep`.
        ALWAYS,
        // After the order `move-first`: always, and into Redis before the real ones.
        FIRST
    }

    static final String TEST_HEADER = "Session-Cluster-Test";
    // The header's value for a test session that takes part in the next handover.
    static final String MOVING = "moving";

    final LongAdder openRequests = new LongAdder();
    private final Map<Session, Travel> tests = new ConcurrentHashMap<>();

    /** Only a new session, so that the header can't cost anybody theirs. */
    void noteIfTest(Request request) {
        Session session = request.getHeader(TEST_HEADER) == null ? null : request.getSessionInternal(false);
        if (session instanceof StandardSession && ((StandardSession) session).isNew()) {
            addTest(session, MOVING.equals(request.getHeader(TEST_HEADER)) ? Travel.NEXT_HANDOVER : Travel.NEVER);
        }
    }

    void addTest(Session session, Travel travel) {
        if (tests.putIfAbsent(session, travel) == null) {
            session.addSessionListener(event -> {
                if (Session.SESSION_DESTROYED_EVENT.equals(event.getType())) {
                    forget(session);
                }
            });
        }
    }

    /** Has no effect on a real session. */
    void change(Session session, Travel travel) {
        tests.replace(session, travel);
    }

    void forget(Session session) {
        tests.remove(session);
    }

    /** Returns null for a real session. */
    Travel travelOf(Session session) {
        return tests.get(session);
    }

    boolean staysBehind(Session session) {
        return travelOf(session) == Travel.NEVER;
    }

    boolean isKept(Session session) {
        Travel travel = travelOf(session);
        return travel == Travel.ALWAYS || travel == Travel.FIRST;
    }

    void endMoves() {
        tests.replaceAll((session, travel) -> travel == Travel.NEXT_HANDOVER ? Travel.NEVER : travel);
    }

    boolean isTest(Session session) {
        return tests.containsKey(session);
    }

    int tests() {
        return tests.size();
    }

    /** At shutdown, so that only the kept ones are saved. */
    void dropTests(Manager manager) {
        for (Session session : tests.keySet()) {
            if (!isKept(session)) {
                manager.remove(session);
                forget(session);
            }
        }
    }

    /** An open request counts too, because it may be a login. */
    long count(Manager manager) {
        return openRequests.sum() + Math.max(0, manager.getActiveSessions() - tests.size());
    }
}
