package sessioncluster.library.redis;

import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.support.Types;

/** Saves the session of one request. Other requests may have used, renamed or ended the session since it was read. */
final class RequestSaves {
    // The message with which the default repository refuses to save a session whose key is gone.
    private static final String INVALIDATED_MESSAGE = "Session was invalidated";
    // A quicker request shortens its session's life by too little to be worth a query.
    private static final Duration SLOW_REQUEST = Duration.ofSeconds(1);
    private static final Method GET_ID = Types.method(SessionProxy.SESSION, "getId");
    private static final Method GET_LAST_ACCESS = Types.method(SessionProxy.SESSION, "getLastAccessedTime");
    private static final Method SET_LAST_ACCESS = Types.method(SessionProxy.SESSION, "setLastAccessedTime");

    private final Object session;
    private final AppRepository store;
    private final AttributeChanges changes;
    private final PendingWrites pending;
    // The ID under which the request has found the session; null if the request has created the session.
    private final String foundId;
    // The ID of the session's key in Redis. It differs from the session's own ID between changeSessionId and the save.
    private volatile String storedId;
    // Keeps two threads of an asynchronous request from saving at the same time. Each save clears the session's list of
    // unsaved changes, so one thread could clear changes that the other thread has not written yet.
    private final Lock saving = new ReentrantLock();

    RequestSaves(Object session, String foundId, AppRepository store, AttributeChanges changes) {
        this.session = session;
        this.foundId = foundId;
        this.store = store;
        this.changes = changes;
        storedId = foundId;
        pending = new PendingWrites(session);
    }

    /** Saves the session for Spring Session's filter, which does so before the response and again afterwards. */
    void save(boolean isResponseCommitted) {
        boolean isLocked = tryLock();
        try {
            keepLaterAccess();
            if (isLocked) {
                changes.saveWith(() -> store.save(session));
            } else {
                store.save(session);
            }
            storedId = id();
        } catch (IllegalStateException failure) {
            if (!INVALIDATED_MESSAGE.equals(failure.getMessage()) || mustFailIfEnded(isResponseCommitted)) {
                throw failure;
            }
        } finally {
            if (isLocked) {
                saving.unlock();
            }
        }
    }

    /** Saves what an asynchronous request has changed since the filter's last save. */
    void saveRemaining() {
        if (tryLock()) {
            try {
                changes.saveRemaining();
            } finally {
                saving.unlock();
            }
        }
    }

    /**
     * Returns whether another request has ended the session, or has changed its ID. A cookie for such a session would
     * replace the cookie of the visitor's current session, for example after a double click on "Log in".
     */
    boolean hasEnded() {
        // Ask for the old ID first. An app that reads from a replica may not see this request's rename yet.
        return foundId != null && !isLive(foundId) && !isLive(id());
    }

    /**
     * Returns whether the request must fail now that its session has ended, as it always does with plain Spring Session.
     *
     * <p>It must if a successful response would confirm a change that is lost. The second of two logins may finish,
     * because the first has logged the visitor in. After the response, an exception would only make Tomcat close the
     * connection from nginx, and the next request on that connection would get status 502.
     */
    private boolean mustFailIfEnded(boolean isResponseCommitted) {
        return !isResponseCommitted && id().equals(storedId) && changes.hasUnconfirmedSet();
    }

    /**
     * Spring Session counts the timeout from the start of the request that saves last. A slow request would thus end a
     * session that other requests have kept alive. So take over their time of access.
     */
    private void keepLaterAccess() {
        Instant own = (Instant) ReflectionUtils.invokeMethod(GET_LAST_ACCESS, session);
        if (storedId != null && !pending.isEmpty() && own.plus(SLOW_REQUEST).isBefore(Instant.now())) {
            RepositoryCalls.lastAccessIfLive(store.repository, storedId).filter(own::isBefore)
                    .ifPresent(later -> ReflectionUtils.invokeMethod(SET_LAST_ACCESS, session, later));
        }
    }

    private boolean isLive(String id) {
        return RepositoryCalls.lastAccessIfLive(store.repository, id).isPresent();
    }

    private String id() {
        return (String) ReflectionUtils.invokeMethod(GET_ID, session);
    }

    /**
     * Takes the lock `saving`, or returns false after one second. Without the timeout, two threads could deadlock. One
     * would hold an attribute object's monitor and wait for `saving`. The other would hold `saving` and wait for the
     * monitor.
     */
    private boolean tryLock() {
        try {
            return saving.tryLock() || saving.tryLock(1, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
