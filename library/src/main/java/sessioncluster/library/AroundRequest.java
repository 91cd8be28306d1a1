package sessioncluster.library;

import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;

/** Shows each request to the library. The observer sees it when the app has returned from it. */
final class AroundRequest extends ValveBase {

    private final Visitors visitors;
    private final OpenRequests requests;
    private final Supplier<SharedSessions> shared;
    private final BiConsumer<Request, Response> observer;

    AroundRequest(Slot slot, Supplier<SharedSessions> shared, BiConsumer<Request, Response> observer) {
        super(true);
        visitors = slot.visitors;
        requests = slot.requests;
        this.shared = shared;
        this.observer = observer;
    }

    @Override
    public void invoke(Request request, Response response) throws IOException {
        Runnable leave = requests.begin(request);
        String id = request.getRequestedSessionId();
        SharedRequest begun = inHandover(request, id);
        visitors.openRequests.increment();
        try {
            if (begun != null) {
                Tasks.attempt("share a request's session", begun::begin);
            }
            getNext().invoke(request, response);
        } catch (Exception failure) {
            AroundRequest.<RuntimeException>rethrow(failure);
        } finally {
            SharedRequest ending = begun == null ? inHandover(request, id) : begun;
            if (ending != null) {
                Tasks.attempt("share a request's session", ending::end);
            }
            visitors.openRequests.decrement();
            leave.run();
        }
        Tasks.attempt("look at a request", () -> observer.accept(request, response));
    }

    private SharedRequest inHandover(Request request, String id) {
        SharedSessions sessions = shared.get();
        return sessions == null ? null : new SharedRequest(sessions, visitors, request, id);
    }

    /** ServletException can't be declared: its package differs between Boot 2 and 3. */
    @SuppressWarnings("unchecked")
    private static <T extends Exception> void rethrow(Exception failure) throws T {
        throw (T) failure;
    }
}
