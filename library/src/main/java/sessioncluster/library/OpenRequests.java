package sessioncluster.library;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.core.AsyncContextImpl;
import org.apache.catalina.session.StandardSession;

/**
 * Keeps the library's threads and a session's requests apart. Serializing takes the locks of the app's objects, and would
 * deadlock with a request that takes them in another order.
 */
final class OpenRequests {

    interface Work<E extends Exception> {
        void run() throws E;
    }

    private final Set<Open> open = ConcurrentHashMap.newKeySet();
    private volatile Manager manager;
    // Not the interface: to check that assignment, the JVM would need Tomcat's classes in every app.
    private volatile StandardSession reserved;
    private volatile long reservedUntil;

    /** Until this call, requests are not tracked. */
    void trackSessionsOf(Manager sessions) {
        manager = sessions;
        Tasks.everySecond("forget finished requests", this::forgetFinished);
    }

    /** Waits while the request's session is reserved. Returns what to run when the app has returned. */
    Runnable begin(Request request) throws IOException {
        if (manager == null) {
            return () -> { };
        }
        Open begun = new Open(request, manager.findSession(request.getRequestedSessionId()));
        // Each side announces itself before it looks for the other, so at least one of them gives way.
        open.add(begun);
        while (begun.session != null && begun.session == reserved && System.nanoTime() - reservedUntil < 0) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        return begun::leave;
    }

    /** Runs the work unless the session has an open request. New ones wait for it, until the deadline at most. */
    <E extends Exception> boolean runIfIdle(StandardSession session, long deadline, Work<E> work) throws E {
        reservedUntil = deadline;
        reserved = session;
        try {
            if (open.stream().anyMatch(each -> each.mayUse(session))) {
                return false;
            }
            work.run();
            return true;
        } finally {
            reserved = null;
        }
    }

    void forgetFinished() {
        open.removeIf(Open::isFinished);
    }

    private final class Open {
        private final Request request;
        private final Session session;
        private final long began = System.currentTimeMillis();
        private volatile AsyncContextImpl async;

        Open(Request request, Session session) {
            this.request = request;
            this.session = session;
        }

        void leave() {
            AsyncContextImpl continuing = request.isAsync() ? request.getAsyncContextInternal() : null;
            if (continuing == null) {
                open.remove(this);
            }
            async = continuing;
        }

        /** An event stream never ends, so it counts like any other background work of the app. */
        boolean isFinished() {
            return async != null && (request.getAsyncContextInternal() != async
                    || String.valueOf(request.getResponse().getContentType()).startsWith(EventStreams.EVENTS));
        }

        /** A session is new until the request that has made it ends. */
        boolean mayUse(StandardSession other) {
            try {
                return other == session || (other.getCreationTimeInternal() >= began && other.isNew());
            } catch (IllegalStateException ended) {
                return false;
            }
        }
    }
}
