package sessioncluster.library;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;

/** Tells real visitors from the kit's test visitors, whose sessions are not counted, moved or saved. */
final class Visitors {

    static final String TEST_HEADER = "Session-Cluster-Test";

    final LongAdder openRequests = new LongAdder();

    private final Set<Session> tests = ConcurrentHashMap.newKeySet();

    /** Only a new session, so that the header can't cost anybody theirs. */
    void noteIfTest(Request request) {
        Session session = request.getHeader(TEST_HEADER) == null ? null : request.getSessionInternal(false);
        if (session instanceof StandardSession && ((StandardSession) session).isNew() && tests.add(session)) {
            session.addSessionListener(event -> {
                if (Session.SESSION_DESTROYED_EVENT.equals(event.getType())) {
                    tests.remove(session);
                }
            });
        }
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
