package sessioncluster.library.hooks;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.session.StandardSession;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.copying.AppState;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.memory.Inspection;
import sessioncluster.library.memory.Visitors;
import sessioncluster.library.redis.RepositoryCalls;
import sessioncluster.library.redis.RepositoryProxy;
import sessioncluster.library.redis.SessionIdHooks;
import sessioncluster.library.requests.OpenRequests;
import sessioncluster.library.support.Tasks;

/**
 * Handles orders: OPTIONS requests with which the kit's test visitors control their sessions. The header
 * Session-Cluster-Test names the order. After `keep`, a test session is preserved like a real session when the JVM
 * restarts or is replaced. `move-first` does the same, and also makes the session move ahead of the real sessions when
 * the site switches to Redis. `end` ends the session. library/README.md has the details.
 *
 * <p>Orders aren't authenticated, so an order affects only the session that the app itself would find for the request.
 */
final class TestOrders {

    private static final String KEEP = "keep";
    private static final Set<String> ORDERS = Set.of(KEEP, "move-first", Visitors.END);
    // Identifies this JVM in responses to `end`. A test visitor may repeat that order to reach another JVM (see
    // endInSpringSession). The visitor gives up if the same JVM responds too often.
    private static final String THIS_JVM = UUID.randomUUID().toString();
    private static final int NO_CONTENT = 204;
    // The maximum number of sessions that one `end` order deletes. A request can carry many session cookies.
    private static final int MAX_IDS = 3;
    // The maximum number of `keep` and `move-first` orders in progress. Further orders are ignored. Each order scans
    // the app's beans, and waits until no other scan is running. Without this limit, a flood of waiting orders could
    // occupy all Tomcat threads.
    private static final int MAX_CONCURRENT_KEEP_ORDERS = 4;

    // Spring Session's filter; null unless the app uses Spring Session.
    volatile Object springSessionFilter;
    private final JvmState jvm;
    private final Semaphore keepPermits = new Semaphore(MAX_CONCURRENT_KEEP_ORDERS);

    TestOrders(JvmState jvm) {
        this.jvm = jvm;
    }

    static boolean isOrder(Request request) {
        return "OPTIONS".equals(request.getMethod()) && request.getContext() != null
                && ORDERS.contains(String.valueOf(request.getHeader(Visitors.TEST_HEADER)));
    }

    /**
     * Carries out the order and sets the response. Returns whether the order has ended an in-memory session. `open` is
     * this request's entry in the list of requests in progress, or null if this JVM saves no sessions.
     */
    boolean answer(Request request, OpenRequests.Open open) {
        String order = request.getHeader(Visitors.TEST_HEADER);
        Session session = request.getSessionInternal(false);
        Response response = request.getResponse();
        response.setStatus(NO_CONTENT);
        response.setHeader("Cache-Control", "no-store");
        try {
            String acknowledgement = order.equals(Visitors.END) ? end(request, session) : keep(order, open, session);
            if (!acknowledgement.isEmpty()) {
                response.setHeader(Visitors.TEST_HEADER, acknowledgement);
            }
        } catch (RuntimeException | LinkageError failure) {
            // Log only the class, because the exception's message may contain the session ID.
            Tasks.logOnce("cannot follow a test visitor's order: " + failure.getClass().getName());
        }
        return order.equals(Visitors.END) && session != null;
    }

    private String keep(String order, OpenRequests.Open open, Session session) {
        if (open == null || session == null || jvm.reasonToStay().isPresent() || jvm.slot.report.hidden().isPresent()) {
            return "";
        }
        // The check below accepts only sessions that are marked as test sessions. A session normally gets that mark at
        // the end of the request that creates it. This order can arrive earlier, so mark a new session here too.
        jvm.visitors.noteIfTest(open.request);
        if (!jvm.visitors.isTest(session) || !keepPermits.tryAcquire()) {
            return "";
        }
        try {
            if (!canTravel(open, (StandardSession) session)) {
                return "";
            }
        } finally {
            keepPermits.release();
        }
        jvm.visitors.change(session, order.equals(KEEP) ? Visitors.Travel.ALWAYS : Visitors.Travel.FIRST);
        return order;
    }

    private synchronized boolean canTravel(OpenRequests.Open open, StandardSession session) {
        jvm.copying.singletons.update();
        AppState appState = AppState.of(jvm.copying);
        boolean[] canMove = {false};
        long deadline = System.nanoTime() + jvm.copying.checkTimeLimit.toNanos();
        try {
            while (System.nanoTime() - deadline < 0 && !jvm.requests.runIfAlone(open, session, deadline,
                    () -> canMove[0] = Packing.ofIdle(jvm.copying, appState, session, Packing.Limit.NONE).obstacle().isEmpty())) {
                LockSupport.parkNanos(Inspection.PAUSE.toNanos());
            }
        } catch (Packing.PostponedException changing) {
            return false;
        }
        return canMove[0];
    }

    /**
     * Ends the request's session, and returns the acknowledgement or "".
     *
     * <p>The session must end before it is removed from Spring Security's registry. Only registered sessions count
     * towards maximumSessions, so a valid but unregistered session would let a user exceed that limit.
     */
    private String end(Request request, Session session) {
        if (session != null) {
            String id = session.getIdInternal();
            session.expire();
            jvm.logins.forget(id);
        }
        if (springSessionFilter != null) {
            return endInSpringSession(request);
        }
        // If another framework, such as Shiro, may store the sessions, send no acknowledgement. The test visitor then
        // uses the app's logout, which is the only way to end that framework's sessions.
        return jvm.slot.report.hidden().isPresent() ? "" : Visitors.END;
    }

    private String endInSpringSession(Request request) {
        List<String> ids = new SessionIdHooks(springSessionFilter).idsOf(request);
        boolean mayBeListedElsewhere = !ids.isEmpty();
        for (String id : ids.subList(0, Math.min(ids.size(), MAX_IDS))) {
            mayBeListedElsewhere &= jvm.logins.isUnlisted(id);
            ReflectionUtils.invokeMethod(RepositoryCalls.DELETE, RepositoryProxy.repositoryBeanOf(springSessionFilter), id);
            jvm.logins.forget(id);
        }
        // Any JVM can delete the session, but only one JVM has the login in Spring Security's in-memory registry.
        // "unlisted" means that this JVM's registry lacks the login. The test visitor then repeats the order through
        // the load balancer, to reach the JVM that has the login.
        return mayBeListedElsewhere ? Visitors.END + " unlisted " + THIS_JVM : Visitors.END;
    }
}
