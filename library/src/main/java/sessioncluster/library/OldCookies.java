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
 * Lets Spring Session find a session that has moved into Redis by the visitor's old Tomcat cookie. It wraps the app's
 * HttpSessionIdResolver, so it works with the cookie names and formats that the app has configured.
 *
 * <p>The old cookie is deliberately not replaced. The Set-Cookie header would go out with whichever response comes
 * next, and a shared cache that stored that response would give the login to other visitors. Checking the app's
 * Cache-Control header would not be enough, because nginx or a CDN may override it.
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

    /** Stores the IDs from old cookies in a request attribute. Redis is queried only if the app uses the session. */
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
         * Returns the IDs that Spring Session should look up. `own` has the IDs from Spring Session's cookie. If one of
         * those sessions exists, `own` is returned, because that session is newer than the moved session. Otherwise
         * only the moved session's ID is returned, if Redis has that session. Appending the ID to `own` would not work,
         * because Spring Session may set a new cookie if the first ID in the list isn't the one that it finds.
         */
        synchronized List<String> idsInPlaceOf(List<String> own) {
            if (chosen == null) {
                Optional<String> moved = movedIds.stream().filter(id -> !own.contains(id) && sessions.has(id)).findFirst();
                boolean isMoved = moved.isPresent() && own.stream().noneMatch(sessions::has);
                chosen = isMoved ? List.of(moved.get()) : own;
            }
            return chosen;
        }
    }
}
