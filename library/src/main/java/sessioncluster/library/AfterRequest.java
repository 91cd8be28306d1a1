package sessioncluster.library;

import java.util.function.BiConsumer;
import org.apache.catalina.connector.Request;
import org.apache.catalina.connector.Response;
import org.apache.catalina.valves.ValveBase;

/** Shows each request to the library when the app has returned from it. */
final class AfterRequest extends ValveBase {

    private final BiConsumer<Request, Response> observer;

    AfterRequest(BiConsumer<Request, Response> observer) {
        super(true);
        this.observer = observer;
    }

    @Override
    public void invoke(Request request, Response response) {
        try {
            getNext().invoke(request, response);
        } catch (Exception failure) {
            AfterRequest.<RuntimeException>rethrow(failure);
        }
        Tasks.attempt("look at a request", () -> observer.accept(request, response));
    }

    /** ServletException can't be declared: its package differs between Boot 2 and 3. */
    @SuppressWarnings("unchecked")
    private static <T extends Exception> void rethrow(Exception failure) throws T {
        throw (T) failure;
    }
}
