package sessioncluster.library.handover;

import java.lang.reflect.Field;
import java.util.Objects;
import org.apache.coyote.ActionCode;
import org.apache.coyote.ActionHook;
import org.apache.coyote.Response;
import org.springframework.util.ReflectionUtils;

/**
 * Runs a task just before Tomcat sends a response's first bytes, and again before the last bytes. Running the task
 * after the app has handled the request would be too late, because Spring has often sent the response by then. This
 * class is a Tomcat hook rather than a servlet filter, because the Servlet API's types differ between Boot 2 and 3.
 */
final class BeforeResponse implements ActionHook {

    private static final Field HOOK = ReflectionUtils.findField(Response.class, "hook", ActionHook.class);

    private final Response response;
    private final ActionHook tomcat;
    private volatile Runnable task;

    BeforeResponse(Response response, Runnable task) {
        this.response = response;
        this.task = task;
        synchronized (response) {
            ActionHook present = (ActionHook) ReflectionUtils.getField(HOOK, response);
            tomcat = present instanceof BeforeResponse ? ((BeforeResponse) present).tomcat : present;
            ReflectionUtils.setField(HOOK, response, this);
        }
    }

    static void requireSupport() {
        Objects.requireNonNull(HOOK).setAccessible(true);
    }

    @Override
    public void action(ActionCode code, Object parameter) {
        boolean isFirst = (code == ActionCode.COMMIT || code == ActionCode.CLIENT_FLUSH) && !response.isCommitted();
        if (isFirst || code == ActionCode.CLOSE) {
            task.run();
        }
        // Remove this hook as soon as the response is closed, without waiting for the caller to call `remove`. The
        // caller learns of the end of an asynchronous request only after a delay. By then, Tomcat may have reused the
        // response object, and the task would run for an unrelated request.
        if (code == ActionCode.CLOSE || code == ActionCode.CLOSE_NOW) {
            remove();
        }
        tomcat.action(code, parameter);
    }

    /** Restores Tomcat's original hook, because Tomcat reuses the response object for other requests. */
    void remove() {
        task = () -> { };
        synchronized (response) {
            if (ReflectionUtils.getField(HOOK, response) == this) {
                ReflectionUtils.setField(HOOK, response, tomcat);
            }
        }
    }
}
