package sessioncluster.library.memory;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;

/**
 * Tracks the sessions of the kit's test visitors, so that they aren't counted as real visitors. By default, a test
 * session is neither saved at shutdown nor moved to another JVM. A test visitor can send a special request, called an
 * order (see TestOrders), to have its session saved and moved like a real session. Such a test session is called
 * "kept".
 */
public final class Visitors {

    /**
     * Whether and when a test session moves to another JVM. Don't rename the constants, because files store their
     * names.
     */
    public enum Travel {
        NEVER,
        NEXT_HANDOVER,
        // Set by the order `keep`.
        ALWAYS,
        // Set by the order `move-first`. Like ALWAYS, but the session moves into Redis before the real sessions.
        FIRST
    }

    public static final String TEST_HEADER = "Session-Cluster-Test";
    // A session created with the header "Session-Cluster-Test: moving" moves to the next JVM with the real sessions.
    private static final String MOVING = "moving";
    // The order with which a test visitor ends its session.
    public static final String END = "end";

    public final LongAdder openRequests = new LongAdder();
    private final Map<Session, Travel> tests = new ConcurrentHashMap<>();

    /**
     * Marks the request's session as a test session if the session is new and the request has the test header. An
     * existing session is never marked, because it may belong to a real visitor, and test sessions are dropped at
     * shutdown.
     */
    public void noteIfTest(Request request) {
        Session session = request.getHeader(TEST_HEADER) == null ? null : request.getSessionInternal(false);
        if (session instanceof StandardSession && ((StandardSession) session).isNew()) {
            addTest(session, MOVING.equals(request.getHeader(TEST_HEADER)) ? Travel.NEXT_HANDOVER : Travel.NEVER);
        }
    }

    public void addTest(Session session, Travel travel) {
        if (tests.putIfAbsent(session, travel) == null) {
            session.addSessionListener(event -> {
                if (Session.SESSION_DESTROYED_EVENT.equals(event.getType())) {
                    forget(session);
                }
            });
        }
    }

    /** Changes the {@link Travel} value of a test session. Has no effect on a real session. */
    public void change(Session session, Travel travel) {
        tests.replace(session, travel);
    }

    public void forget(Session session) {
        tests.remove(session);
    }

    /** Returns the {@link Travel} value of a test session, or null for a real session. */
    public Travel travelOf(Session session) {
        return tests.get(session);
    }

    public boolean staysBehind(Session session) {
        return travelOf(session) == Travel.NEVER;
    }

    public boolean isKept(Session session) {
        Travel travel = travelOf(session);
        return travel == Travel.ALWAYS || travel == Travel.FIRST;
    }

    public void endMoves() {
        tests.replaceAll((session, travel) -> travel == Travel.NEXT_HANDOVER ? Travel.NEVER : travel);
    }

    public boolean isTest(Session session) {
        return tests.containsKey(session);
    }

    public int tests() {
        return tests.size();
    }

    /** Removes the test sessions that aren't kept, so that they are not saved at shutdown. */
    public void dropTests(Manager manager) {
        for (Session session : tests.keySet()) {
            if (!isKept(session)) {
                manager.remove(session);
                forget(session);
            }
        }
    }

    /**
     * Returns the number of real sessions plus open requests. Open requests are included because each may be about to
     * create a session, for example by logging in.
     */
    public long count(Manager manager) {
        return openRequests.sum() + Math.max(0, manager.getActiveSessions() - tests.size());
    }
}
