package sessioncluster.library;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.catalina.connector.Request;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ReflectionUtils;

/**
 * Makes Spring Session accept a visitor's old Tomcat cookie, after the visitor's session has moved from Tomcat's memory
 * into Redis. This class wraps the app's HttpSessionIdResolver, so the cookie names and formats that the app has
 * configured still work.
 *
 * <p>This class deliberately sets no new cookie. The Set-Cookie header would be added to the visitor's next response,
 * which might be cacheable. A shared cache could then serve the cookie to other visitors, who would share the login.
 * The app's Cache-Control header doesn't show which responses are safe, because nginx or a CDN may override it.
 */
final class OldCookies implements InvocationHandler {
    private static final String RESOLVER = "org.springframework.session.web.http.HttpSessionIdResolver";
    private static final String ATTRIBUTE = OldCookies.class.getName();
    private final RedisSessions sessions;
    private final Object resolver;
    private final Method resolve = Types.method(RESOLVER, "resolveSessionIds");
    private final Method getAttribute = ReflectionUtils.findMethod(resolve.getParameterTypes()[0], "getAttribute", String.class);

    /** Takes the place of the resolver in Spring Session's filter. */
    OldCookies(Object filter, RedisSessions sessions) {
        this.sessions = sessions;
        DirectFieldAccessor fields = new DirectFieldAccessor(filter);
        resolver = fields.getPropertyValue("httpSessionIdResolver");
        Class<?> type = resolve.getDeclaringClass();
        fields.setPropertyValue("httpSessionIdResolver",
                java.lang.reflect.Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this));
    }

    /**
     * Stores the session IDs from the request's old cookies in a request attribute. `invoke` looks the IDs up later, so
     * a request that doesn't use its session causes no Redis query.
     */
    void note(Request request) {
        List<String> ids = movedIds(request);
        if (!ids.isEmpty()) {
            request.getCoyoteRequest().setAttribute(ATTRIBUTE, new Visitor(ids));
        }
    }

    boolean hasSession(Request request) {
        return movedIds(request).stream().anyMatch(sessions::has) || springSessionIds(request).stream().anyMatch(sessions::has);
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        if (!method.equals(resolve)) {
            return ReflectionUtils.invokeMethod(method, resolver, arguments);
        }
        Object request = arguments[0];
        List<String> own = springSessionIds(request);
        Visitor visitor = (Visitor) ReflectionUtils.invokeMethod(getAttribute, request, ATTRIBUTE);
        return visitor == null ? own : visitor.idsInPlaceOf(own);
    }

    @SuppressWarnings("unchecked")
    private List<String> springSessionIds(Object request) {
        return (List<String>) ReflectionUtils.invokeMethod(resolve, resolver, request);
    }

    private static List<String> movedIds(Request request) {
        return SessionIds.movedIntoRedis(request).collect(Collectors.toList());
    }

    /** The session IDs from the old cookies of one request. */
    private final class Visitor {
        private final List<String> movedIds;
        private List<String> chosen;

        Visitor(List<String> movedIds) {
            this.movedIds = movedIds;
        }

        /**
         * Returns the session IDs that Spring Session should look up. A visitor may send two cookies: Spring Session's
         * cookie (`own`) and the old Tomcat cookie (`movedIds`).
         */
        synchronized List<String> idsInPlaceOf(List<String> own) {
            if (chosen == null) {
                Optional<String> moved = movedIds.stream().filter(id -> !own.contains(id) && sessions.has(id)).findFirst();
                // If both cookies have a session in Redis, prefer Spring Session's cookie, whose session is newer.
                boolean isMoved = moved.isPresent() && own.stream().noneMatch(sessions::has);
                // For a moved session, return only that session's ID, because the IDs in `own` are stale. A stale ID
                // at the start of the list could make Spring Session send a new cookie. A shared cache might then
                // serve that cookie to other visitors.
                chosen = isMoved ? List.of(moved.get()) : own;
            }
            return chosen;
        }
    }
}
