package sessioncluster.library.hooks;

import java.lang.reflect.Array;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.EventListener;
import java.util.function.BiConsumer;
import sessioncluster.library.memory.Visitors;
import sessioncluster.library.support.Tasks;

/**
 * Notices the first session of a real visitor on Jetty or Undertow, through the Servlet API's listeners. It uses
 * reflection, because that API's package depends on the version of Spring Boot.
 */
final class ServletSessionWatch {

    private static final String TASK = "watch the web server's sessions";
    private static final String INITIALIZER = "org.springframework.boot.web.servlet.ServletContextInitializer";

    // The request that a thread is serving, if any.
    private final ThreadLocal<Object> requestEvent = new ThreadLocal<>();
    private volatile boolean isListening;
    private volatile boolean hasSeenVisitor;

    static ServletSessionWatch addTo(Object webServerFactory) throws ReflectiveOperationException {
        ServletSessionWatch watch = new ServletSessionWatch();
        Class<?> type = Class.forName(INITIALIZER);
        Object initializers = Array.newInstance(type, 1);
        Array.set(initializers, 0, listener((method, context) -> Tasks.attempt(TASK, () -> watch.listenTo(context, method.getParameterTypes()[0])), type));
        webServerFactory.getClass().getMethod("addInitializers", initializers.getClass()).invoke(webServerFactory, initializers);
        return watch;
    }

    boolean hasSeenNoVisitor() {
        return isListening && !hasSeenVisitor;
    }

    private void listenTo(Object servletContext, Class<?> contextType) throws ReflectiveOperationException {
        String api = contextType.getPackageName();
        Object listener = listener((method, event) -> {
            if (method.getName().equals("requestInitialized")) {
                requestEvent.set(event);
            } else if (method.getName().equals("requestDestroyed")) {
                requestEvent.set(null);
            } else if (method.getName().equals("sessionCreated") && !hasSeenVisitor && !isServingTest(api)) {
                hasSeenVisitor = true;
            }
        }, Class.forName(api + ".ServletRequestListener"), Class.forName(api + ".http.HttpSessionListener"));
        contextType.getMethod("addListener", EventListener.class).invoke(servletContext, listener);
        isListening = true;
    }

    private boolean isServingTest(String api) {
        Object event = requestEvent.get();
        try {
            Object request = event == null ? null : event.getClass().getMethod("getServletRequest").invoke(event);
            Method getHeader = Class.forName(api + ".http.HttpServletRequest").getMethod("getHeader", String.class);
            return request != null && getHeader.invoke(request, Visitors.TEST_HEADER) != null;
        } catch (ReflectiveOperationException | RuntimeException unknown) {
            return false;
        }
    }

    /** Implements interfaces whose methods have one parameter and no result. */
    private static Object listener(BiConsumer<Method, Object> handler, Class<?>... types) {
        Object identity = new Object();
        return Proxy.newProxyInstance(types[0].getClassLoader(), types, (proxy, method, arguments) -> {
            if (method.getDeclaringClass() == Object.class) {
                return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(identity);
            }
            handler.accept(method, arguments[0]);
            return null;
        });
    }
}
