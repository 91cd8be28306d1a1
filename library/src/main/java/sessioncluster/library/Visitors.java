package sessioncluster.library;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;

/** Tells real visitors from the kit's test visitors, whose sessions are not counted or saved. */
final class Visitors {

    static final String TEST_HEADER = "Session-Cluster-Test";
    // The header's value for the one test session that takes part in the next handover.
    static final String MOVING = "moving";

    final LongAdder openRequests = new LongAdder();

    private final Set<Session> tests = ConcurrentHashMap.newKeySet();
    private final Set<Session> moving = ConcurrentHashMap.newKeySet();

    /** Only a new session, so that the header can't cost anybody theirs. */
    void noteIfTest(Request request) {
        Session session = request.getHeader(TEST_HEADER) == null ? null : request.getSessionInternal(false);
        if (session instanceof StandardSession && ((StandardSession) session).isNew()) {
            if (MOVING.equals(request.getHeader(TEST_HEADER))) {
                moving.add(session);
            }
            addTest(session);
        }
    }

    void addTest(Session session) {
        if (tests.add(session)) {
            session.addSessionListener(event -> {
                if (Session.SESSION_DESTROYED_EVENT.equals(event.getType())) {
                    forget(session);
                }
            });
        }
    }

    void forget(Session session) {
        tests.remove(session);
        moving.remove(session);
    }

    boolean staysBehind(Session session) {
        return tests.contains(session) && !moving.contains(session);
    }

    void endMoves() {
        moving.clear();
    }

    boolean isTest(Session session) {
        return tests.contains(session);
    }

    int tests() {
        return tests.size();
    }

    /** After a restart, they would look like real ones. */
    void dropTests(Manager manager) {
        tests.forEach(manager::remove);
        tests.clear();
    }

    /** An open request counts too, because it may be a login. */
    long count(Manager manager) {
        return openRequests.sum() + Math.max(0, manager.getActiveSessions() - tests.size());
    }
}
