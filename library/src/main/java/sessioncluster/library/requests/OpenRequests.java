package sessioncluster.library.requests;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.core.AsyncContextImpl;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.support.Tasks;

/**
 * Tracks open requests, so that the library can serialize a session while no request uses that session. Serialization
 * may lock the objects in the session. A concurrent request could lock the same objects in a different order, and the
 * two threads would deadlock.
 */
public final class OpenRequests {

    public interface Work<E extends Exception> {
        void run() throws E;
    }

    /** State that ends together with a request. */
    public interface Attachment {
        void end();
    }

    private final Set<Open> open = ConcurrentHashMap.newKeySet();
    // The sessions that the library is working on, each with a deadline (a System.nanoTime() value). A new request for
    // one of these sessions waits until the work ends or the deadline passes.
    private final Map<Object, Long> reserved = new ConcurrentHashMap<>();
    private volatile Manager manager;

    /** Starts tracking requests. */
    public void trackSessionsOf(Manager sessions) {
        manager = sessions;
        Tasks.everySecond("end finished requests", this::endFinished);
    }

    public boolean areTracked() {
        return manager != null;
    }

    /** Registers a request as open, and waits while the request's session is reserved. */
    public Open begin(Request request) throws IOException {
        Open begun = new Open(request, manager.findSession(request.getRequestedSessionId()));
        // Add the request to `open` before checking `reserved`. `runUnless` does the reverse: it adds the session to
        // `reserved` before checking `open`. So even if both methods run at once, this request waits or `runUnless`
        // skips its work.
        open.add(begun);
        while (begun.session != null && isReserved(begun.session)) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
        }
        return begun;
    }

    /**
     * Runs the work unless the session may have an open request, and returns whether the work ran. New requests for the
     * session wait until the work ends or the deadline passes.
     */
    public <E extends Exception> boolean runIfIdle(StandardSession session, long deadline, Work<E> work) throws E {
        return runUnless(each -> each.mayUse(session), session, deadline, work);
    }

    /**
     * Runs the work unless another request is known to use the session. Returns whether the work ran. `own` is the
     * caller's request.
     *
     * <p>A request's session is recorded when the request arrives. So this method can miss a request that created the
     * session after arriving. `runIfIdle` detects such requests too.
     */
    public <E extends Exception> boolean runIfAlone(Open own, StandardSession session, long deadline, Work<E> work) throws E {
        return runUnless(each -> each != own && each.session == session, session, deadline, work);
    }

    public List<Open> of(StandardSession session) {
        return open.stream().filter(each -> each.mayUse(session)).collect(Collectors.toList());
    }

    /**
     * Unregisters completed asynchronous requests. This class has to poll for them, because Tomcat notifies only the
     * app when such a request completes.
     */
    public void endFinished() {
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
    public final class Open {
        public final Request request;
        public final String requestedId;

        private final long began = System.currentTimeMillis();
        private volatile Session session;
        // Tomcat's context of an asynchronous request, which `isFinished` uses to detect completion. The field is null
        // for a synchronous request, and whenever a Tomcat thread is processing the request.
        private volatile AsyncContextImpl async;
        private Object owner;
        private Attachment attachment;
        private boolean hasEnded;

        private Open(Request request, Session session) {
            this.request = request;
            this.session = session;
            requestedId = request.getRequestedSessionId();
        }

        /** Returns the attachment of `newOwner`, which replaces that of any earlier owner. Returns null if the request has ended. */
        public synchronized Attachment attach(Object newOwner, Supplier<Attachment> create) {
            if (!hasEnded && owner != newOwner) {
                owner = newOwner;
                attachment = create.get();
            }
            return attachment;
        }

        /**
         * Returns the request's session, which the app may have created or replaced meanwhile. Don't call this after
         * Tomcat has recycled the request.
         */
        public Session currentSession() {
            Session current = request.getSessionInternal(false);
            if (current != null) {
                session = current;
            }
            return current;
        }

        public void resume() {
            async = null;
        }

        /** Called when the app's request handler returns. Ends the request unless it continues asynchronously. */
        public void leave() {
            if (request.isAsync()) {
                currentSession();
                async = request.getAsyncContextInternal();
            } else {
                end();
            }
        }

        public void end() {
            open.remove(this);
            Attachment ending;
            synchronized (this) {
                ending = attachment;
                attachment = null;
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

        /**
         * Returns whether the response is a stream of server-sent events. A stream may stay open indefinitely, and
         * would keep its session from ever being serialized. `runUnless` therefore ignores event streams.
         */
        private boolean isEventStream() {
            return async != null && String.valueOf(request.getResponse().getContentType()).startsWith(EventStreams.EVENTS);
        }

        /**
         * Returns whether this request uses the session `other` or may have created it. The request may be the creator
         * if the session is younger than the request and is still marked as new. Tomcat clears that mark when the
         * creating request ends.
         */
        private boolean mayUse(StandardSession other) {
            try {
                return other == session || (other.getCreationTimeInternal() >= began && other.isNew());
            } catch (IllegalStateException ended) {
                return false;
            }
        }
    }
}
