package sessioncluster.library.redis;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.apache.catalina.connector.Request;
import org.apache.catalina.core.AsyncContextImpl;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Types;

/**
 * Saves the session of a request that ends with AsyncContext.complete(). Spring Session's filter doesn't run again for
 * that request, so the last changes to the session would be lost.
 */
public final class AsyncSaves implements InvocationHandler {
    // The request attribute in which Spring Session's filter stores its repository.
    private static final String REPOSITORY = "org.springframework.session.SessionRepository";
    // AsyncContext.addListener, found by reflection because AsyncListener's package differs between Boot 2 and 3.
    private static final Method ADD_LISTENER = Arrays.stream(AsyncContextImpl.class.getMethods())
            .filter(each -> each.getName().equals("addListener") && each.getParameterCount() == 1).findFirst().orElseThrow();

    private final Request request;

    private AsyncSaves(Request request) {
        this.request = request;
    }

    public static void addTo(Request request) {
        if (request.isAsync() && request.getAttribute(REPOSITORY) != null) {
            Object listener = Types.implement(ADD_LISTENER.getParameterTypes()[0], new AsyncSaves(request));
            ReflectionUtils.invokeMethod(ADD_LISTENER, request.getAsyncContextInternal(), listener);
        }
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        if (method.getName().equals("onComplete")) {
            Tasks.attempt("save the session of an asynchronous request", this::save);
        }
        return method.getDeclaringClass() == Object.class ? ReflectionUtils.invokeMethod(method, this, arguments) : null;
    }

    private void save() {
        SessionProxy.ofRequest(request).ifPresent(session -> session.saves.saveRemaining());
    }
}
