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
 * Finds a moved session by the cookie that Tomcat gave its visitor. It wraps the app's resolver of session IDs, so the
 * names and formats of both cookies are the app's own.
 *
 * <p>The visitor keeps the old cookie. A new one could land on any response, and a shared cache that stores the response
 * would give the login to other visitors. The app's Cache-Control can't rule that out, because nginx or a CDN may override it.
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

    /** Before the app gets a request. Redis is only asked if the app wants the session. */
    void note(Request request) {
        List<String> ids = movedIds(request);
        if (!ids.isEmpty()) {
            request.getCoyoteRequest().setAttribute(ATTRIBUTE, new Visitor(ids));
        }
    }

    boolean hasSession(Request request) {
        return movedIds(request).stream().anyMatch(sessions::has) || ownIds(request).stream().anyMatch(sessions::has);
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        if (!method.equals(resolve)) {
            return ReflectionUtils.invokeMethod(method, resolver, arguments);
        }
        Object request = arguments[0];
        List<String> own = ownIds(request);
        Visitor visitor = (Visitor) ReflectionUtils.invokeMethod(getAttribute, request, ATTRIBUTE);
        return visitor == null ? own : visitor.idsInPlaceOf(own);
    }

    @SuppressWarnings("unchecked")
    private List<String> ownIds(Object request) {
        return (List<String>) ReflectionUtils.invokeMethod(resolve, resolver, request);
    }

    private static List<String> movedIds(Request request) {
        return SessionIds.movedIntoRedis(request).collect(Collectors.toList());
    }

    /** The visitor of one request, who has an old cookie. */
    private final class Visitor {
        private final List<String> movedIds;
        private List<String> chosen;

        Visitor(List<String> movedIds) {
            this.movedIds = movedIds;
        }

        /**
         * A session of Spring Session's own cookie wins, because it has begun later. A moved ID is returned alone, because
         * Spring Session may set its cookie if the session that it finds is not the first one listed.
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
