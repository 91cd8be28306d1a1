package sessioncluster.library;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.core.AsyncContextImpl;
import org.apache.catalina.session.StandardSession;

/**
 * Keeps the library's work and a session's requests apart. Serializing takes the locks of the app's objects, and would
 * deadlock with a request that takes them in another order.
 */
final class OpenRequests {

    interface Work<E extends Exception> {
        void run() throws E;
    }

    private final Set<Open> open = ConcurrentHashMap.newKeySet();
    // Until when the requests of a session wait.
    private final Map<Object, Long> reserved = new ConcurrentHashMap<>();
    private volatile Manager manager;

    /** Until this call, requests are not tracked. */
    void trackSessionsOf(Manager sessions) {
        manager = sessions;
        Tasks.everySecond("end finished requests", this::endFinished);
    }

    boolean areTracked() {
        return manager != null;
    }

    /** Waits while the request's session is reserved. */
    Open begin(Request request) throws IOException {
        Open begun = new Open(request, manager.findSession(request.getRequestedSessionId()));
        // Each side announces itself before it looks for the other, so at least one of them gives way.
        open.add(begun);
        while (begun.session != null && isReserved(begun.session)) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        return begun;
    }

    /** Runs the work unless the session may have an open request. New ones wait for it, until the deadline at most. */
    <E extends Exception> boolean runIfIdle(StandardSession session, long deadline, Work<E> work) throws E {
        return runUnless(each -> each.mayUse(session), session, deadline, work);
    }

    /** The same in a request, which knows that no other one has made the session. */
    <E extends Exception> boolean runIfAlone(Open own, StandardSession session, long deadline, Work<E> work) throws E {
        return runUnless(each -> each != own && each.session == session, session, deadline, work);
    }

    List<Open> of(StandardSession session) {
        return open.stream().filter(each -> each.mayUse(session)).collect(Collectors.toList());
    }

    /** Tomcat tells only the app that an asynchronous request has ended. */
    void endFinished() {
        open.stream().filter(Open::isFinished).forEach(Open::end);
    }

    private <E extends Exception> boolean runUnless(Predicate<Open> uses, Object session, long deadline, Work<E> work) throws E {
        if (reserved.putIfAbsent(session, deadline) != null) {
            return false;
        }
        try {
            if (open.stream().anyMatch(each -> uses.test(each) && !each.isEventStream())) {
                return false;
            }
            work.run();
            return true;
        } finally {
            reserved.remove(session);
        }
    }

    private boolean isReserved(Object session) {
        Long until = reserved.get(session);
        return until != null && System.nanoTime() - until < 0;
    }

    /** A request, from its arrival until its response is complete. */
    final class Open {
        final Request request;
        final String requestedId;

        private final long began = System.currentTimeMillis();
        private volatile Session session;
        // While no thread of Tomcat works on it.
        private volatile AsyncContextImpl async;
        private SharedRequest shared;
        private boolean hasEnded;

        private Open(Request request, Session session) {
            this.request = request;
            this.session = session;
            requestedId = request.getRequestedSessionId();
        }

        /** Returns its part in a handover, which may have begun after it; null once it has ended. */
        synchronized SharedRequest in(SharedSessions sessions) {
            if (!hasEnded && (shared == null || shared.sessions != sessions)) {
                shared = new SharedRequest(sessions, this);
            }
            return hasEnded ? null : shared;
        }

        /** Only while Tomcat has not reused the request. The app may have begun a session, or replaced it. */
        Session currentSession() {
            Session current = request.getSessionInternal(false);
            if (current != null) {
                session = current;
            }
            return current;
        }

        void resume() {
            async = null;
        }

        /** The app has returned. */
        void leave() {
            if (request.isAsync()) {
                currentSession();
                async = request.getAsyncContextInternal();
            } else {
                end();
            }
        }

        void end() {
            open.remove(this);
            SharedRequest ending;
            synchronized (this) {
                ending = shared;
                shared = null;
                hasEnded = true;
            }
            if (ending != null) {
                ending.end();
            }
        }

        private boolean isFinished() {
            AsyncContextImpl waiting = async;
            return waiting != null && request.getAsyncContextInternal() != waiting;
        }

        /** It never ends, so for the app's locks it counts like any other background work. */
        private boolean isEventStream() {
            return async != null && String.valueOf(request.getResponse().getContentType()).startsWith(EventStreams.EVENTS);
        }

        /** A session is new until the request that has made it ends. */
        private boolean mayUse(StandardSession other) {
            try {
                return other == session || (other.getCreationTimeInternal() >= began && other.isNew());
            } catch (IllegalStateException ended) {
                return false;
            }
        }
    }
}
