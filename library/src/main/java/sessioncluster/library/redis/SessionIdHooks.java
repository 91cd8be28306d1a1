package sessioncluster.library.redis;

import java.lang.reflect.Method;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.support.Types;

/**
 * Hooks into how Spring Session's filter reads session IDs from requests, and sends them in responses.
 *
 * <p>If the app uses cookies, the hooks wrap the resolver's CookieSerializer and leave the resolver in place. The filter
 * checks the resolver's class before it refuses to create a session whose cookie can no longer be sent.
 */
public final class SessionIdHooks {
    private static final String WEB = "org.springframework.session.web.http.";
    private static final String RESOLVER_FIELD = "httpSessionIdResolver";
    private static final Method RESOLVE = Types.method(WEB + "HttpSessionIdResolver", "resolveSessionIds");
    // HttpServletRequest's package differs between Spring Boot 2 and 3.
    private static final Method GET_ATTRIBUTE = ReflectionUtils.findMethod(RESOLVE.getParameterTypes()[0], "getAttribute", String.class);

    private final Object filter;
    private final Object resolver;
    private final boolean usesCookies;

    public SessionIdHooks(Object filter) {
        this.filter = filter;
        resolver = Types.field(filter, RESOLVER_FIELD);
        usesCookies = Types.isA(WEB + "CookieHttpSessionIdResolver").test(resolver);
    }

    public static Object attributeOf(Object request, String name) {
        return ReflectionUtils.invokeMethod(GET_ATTRIBUTE, request, name);
    }

    @SuppressWarnings("unchecked")
    public List<String> idsOf(Object request) {
        return (List<String>) ReflectionUtils.invokeMethod(RESOLVE, resolver, request);
    }

    /** `change` gets a request and its session IDs, and returns the IDs that the filter should look up. */
    @SuppressWarnings("unchecked")
    public void changeRequestedIds(BiFunction<Object, List<String>, List<String>> change) {
        wrap(usesCookies ? "readCookieValues" : "resolveSessionIds", (arguments, original) -> change.apply(arguments[0], (List<String>) original.get()));
    }

    /** Keeps the filter from sending a session ID in response to the requests that match. */
    void withholdIdFrom(Predicate<Object> requests) {
        wrap(usesCookies ? "writeCookieValue" : "setSessionId", (arguments, original) -> {
            Object request = usesCookies ? Types.call(arguments[0], "getRequest") : arguments[0];
            return requests.test(request) ? null : original.get();
        });
    }

    private void wrap(String methodName, BiFunction<Object[], Supplier<Object>, Object> around) {
        Object owner = usesCookies ? resolver : filter;
        String field = usesCookies ? "cookieSerializer" : RESOLVER_FIELD;
        Method hooked = Types.method(WEB + (usesCookies ? "CookieSerializer" : "HttpSessionIdResolver"), methodName);
        Object target = Types.field(owner, field);
        Types.setField(owner, field, Types.implement(hooked.getDeclaringClass(), (proxy, method, arguments) -> {
            Supplier<Object> original = () -> ReflectionUtils.invokeMethod(method, target, arguments);
            return method.equals(hooked) ? around.apply(arguments, original) : original.get();
        }));
    }
}
