package sessioncluster.library;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ReflectionUtils;

/**
 * Hooks into how Spring Session's filter reads session IDs from requests, and sends them in responses.
 *
 * <p>If the app uses cookies, the hooks wrap the resolver's CookieSerializer and leave the resolver in place. The filter
 * checks the resolver's class before it refuses to create a session whose cookie can no longer be sent.
 */
final class SessionIdHooks {
    private static final String WEB = "org.springframework.session.web.http.";
    private static final String RESOLVER_FIELD = "httpSessionIdResolver";
    private static final Method RESOLVE = Types.method(WEB + "HttpSessionIdResolver", "resolveSessionIds");
    // HttpServletRequest's package differs between Spring Boot 2 and 3.
    private static final Method GET_ATTRIBUTE = ReflectionUtils.findMethod(RESOLVE.getParameterTypes()[0], "getAttribute", String.class);

    private interface Around {
        Object call(Object[] arguments, Supplier<Object> original);
    }

    private final Object filter;
    private final Object resolver;
    private final boolean usesCookies;

    SessionIdHooks(Object filter) {
        this.filter = filter;
        resolver = new DirectFieldAccessor(filter).getPropertyValue(RESOLVER_FIELD);
        usesCookies = Types.isA(WEB + "CookieHttpSessionIdResolver").test(resolver);
    }

    static Object attributeOf(Object request, String name) {
        return ReflectionUtils.invokeMethod(GET_ATTRIBUTE, request, name);
    }

    @SuppressWarnings("unchecked")
    List<String> idsOf(Object request) {
        return (List<String>) ReflectionUtils.invokeMethod(RESOLVE, resolver, request);
    }

    /** `change` gets a request and its session IDs, and returns the IDs that the filter should look up. */
    @SuppressWarnings("unchecked")
    void changeRequestedIds(BiFunction<Object, List<String>, List<String>> change) {
        wrap(usesCookies ? "readCookieValues" : "resolveSessionIds", (arguments, original) -> change.apply(arguments[0], (List<String>) original.get()));
    }

    /** Keeps the filter from sending a session ID in response to the requests that match. */
    void withholdIdFrom(Predicate<Object> requests) {
        wrap(usesCookies ? "writeCookieValue" : "setSessionId", (arguments, original) -> {
            Object request = usesCookies ? Types.call(arguments[0], "getRequest") : arguments[0];
            return requests.test(request) ? null : original.get();
        });
    }

    private void wrap(String methodName, Around around) {
        DirectFieldAccessor owner = new DirectFieldAccessor(usesCookies ? resolver : filter);
        String field = usesCookies ? "cookieSerializer" : RESOLVER_FIELD;
        Method hooked = Types.method(WEB + (usesCookies ? "CookieSerializer" : "HttpSessionIdResolver"), methodName);
        Object target = owner.getPropertyValue(field);
        Class<?> type = hooked.getDeclaringClass();
        owner.setPropertyValue(field, Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            Supplier<Object> original = () -> ReflectionUtils.invokeMethod(method, target, arguments);
            return method.equals(hooked) ? around.call(arguments, original) : original.get();
        }));
    }
}
