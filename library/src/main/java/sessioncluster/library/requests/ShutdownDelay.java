package sessioncluster.library.requests;

import org.apache.catalina.connector.Request;
import org.apache.catalina.core.StandardContext;
import sessioncluster.library.support.Tasks;

/**
 * Makes Spring Boot's graceful shutdown wait for a forwarded request. Spring Boot waits only for requests that are inside
 * a servlet or asynchronous. A forwarded request is neither, so this class adds it to Tomcat's count of the latter.
 */
final class ShutdownDelay {
    private static final String NOTE = "session-cluster.shutdown-delay";

    private ShutdownDelay() {
    }

    static void begin(Request request) {
        if (request.getContext() instanceof StandardContext) {
            Tasks.attempt("delay the shutdown for a forwarded request", () -> {
                ((StandardContext) request.getContext()).incrementInProgressAsyncCount();
                request.setNote(NOTE, request.getContext());
            });
        }
    }

    /** Stops waiting for the request. Further calls do nothing. */
    static void end(Request request) {
        StandardContext context = (StandardContext) request.getNote(NOTE);
        if (context != null) {
            request.removeNote(NOTE);
            context.decrementInProgressAsyncCount();
        }
    }
}
