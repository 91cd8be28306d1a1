package sessioncluster.library;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.catalina.Container;
import org.apache.catalina.Pipeline;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;
import org.springframework.util.ReflectionUtils;

/**
 * The Tomcat valve that runs the kit's code before and after each request. The valve calls `observer` after the app's
 * request handler has returned.
 */
final class AroundRequest extends ValveBase {

    private static final String NOTE = "session-cluster.request";

    private final Slot slot;
    private final Supplier<SharedSessions> shared;
    private final BiConsumer<Request, Response> observer;

    AroundRequest(Slot slot, Supplier<SharedSessions> shared, BiConsumer<Request, Response> observer) {
        super(true);
        this.slot = slot;
        this.shared = shared;
        this.observer = observer;
    }

    /**
     * Inserts this valve at the start of the pipeline. Uses reflection, because Tomcat's API can only append a valve.
     *
     * <p>While sessions move between the server's two JVMs, this valve forwards some requests to the other JVM. The
     * other JVM must receive each request as nginx sent it. So this valve must run before RemoteIpValve rewrites the
     * request.
     */
    void putFirstIn(Container engine) {
        Pipeline pipeline = engine.getPipeline();
        Field first = ReflectionUtils.findField(pipeline.getClass(), "first");
        ReflectionUtils.makeAccessible(first);
        setContainer(engine);
        setNext(pipeline.getFirst());
        ReflectionUtils.setField(first, pipeline, this);
    }

    @Override
    public void invoke(Request request, Response response) throws IOException {
        Tasks.attempt(Hook.BUFFERING.task, () -> NginxBuffering.addTo(request));
        // An asynchronous request passes this valve on each dispatch. NOTE holds the state from the first dispatch.
        OpenRequests.Open open = (OpenRequests.Open) request.getNote(NOTE);
        if (open == null && slot.id().isPresent()) {
            SessionIds.resolve(request);
        }
        if (open != null) {
            open.resume();
        } else if (slot.receiver != null && slot.receiver.answers(request)) {
            return;
        } else if (slot.requests.areTracked()) {
            open = admit(request);
            if (open == null) {
                return;
            }
            request.setNote(NOTE, open);
        }
        if (TestOrders.isOrder(request)) {
            followOrder(request, open);
            return;
        }
        slot.visitors.openRequests.increment();
        try {
            CurrentRequest.begin(request.getHeader(Visitors.TEST_HEADER), response::isAppCommitted);
            getNext().invoke(request, response);
        } catch (Exception failure) {
            AroundRequest.<RuntimeException>rethrow(failure);
        } finally {
            CurrentRequest.end();
            Tasks.attempt("watch an asynchronous request", () -> AsyncSaves.addTo(request));
            Tasks.attempt("look at a request", () -> observer.accept(request, response));
            if (open != null) {
                leave(open);
            }
            slot.visitors.openRequests.decrement();
        }
    }

    private void followOrder(Request request, OpenRequests.Open open) {
        boolean hasEnded;
        try {
            hasEnded = slot.testOrders.answer(request, open);
        } finally {
            if (open != null) {
                leave(open);
            }
        }
        SharedSessions sessions = shared.get();
        if (hasEnded && sessions != null) {
            sessions.other.repeatEnd(request);
        }
    }

    /** Registers the request as open. Returns null if the request has been forwarded or refused instead. */
    private OpenRequests.Open admit(Request request) throws IOException {
        int hops = OtherJvm.receive(request);
        SharedSessions sessions = shared.get();
        if (sessions == null) {
            OpenRequests.Open open = slot.swap == null ? slot.requests.begin(request) : slot.swap.admit(request);
            // A handover (a move of the sessions to another JVM) may have begun just before the request was registered.
            // That handover may have missed the request, so check again. If a handover has begun, unregister the
            // request and admit it through SharedSessions instead.
            sessions = shared.get();
            if (sessions == null || open == null) {
                return open;
            }
            open.end();
        }
        return sessions.admit(request, hops);
    }

    private void leave(OpenRequests.Open open) {
        SharedSessions sessions = shared.get();
        if (sessions != null) {
            Tasks.attempt("find a request's session", () -> open.in(sessions).holdCurrentSession());
        }
        open.leave();
    }

    /**
     * Throws a checked exception without declaring it. `invoke` can't declare ServletException, because this class must
     * work with both javax.servlet (Spring Boot 2) and jakarta.servlet (Spring Boot 3 and later).
     */
    @SuppressWarnings("unchecked")
    private static <T extends Exception> void rethrow(Exception failure) throws T {
        throw (T) failure;
    }
}
