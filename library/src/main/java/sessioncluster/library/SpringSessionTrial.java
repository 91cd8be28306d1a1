package sessioncluster.library;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.HashMap;
import java.util.Map;
import org.springframework.beans.BeanUtils;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Tries the library's hooks with the app's version of Spring Session. The trials use a repository and a filter of their
 * own, and save nothing, so they run none of the app's filters or listeners and work while Redis is down.
 */
final class SpringSessionTrial {
    private static final String SPRING = "org.springframework.session.";
    private static final String ATTRIBUTE = "trial";

    private final Object repository;

    SpringSessionTrial(Object appRepository) {
        Class<?> type = appRepository.getClass();
        while (!type.getName().startsWith(SPRING)) {
            type = type.getSuperclass();
        }
        repository = BeanUtils.instantiateClass(type.getConstructors()[0], Types.call(appRepository, "getSessionRedisOperations"));
    }

    /** Sends a request through the filter. Throws unless the library sees the attribute that the request sets. */
    void requireTrackedSession(Slot slot, AppProperties properties) {
        Object filter = RepositoryProxy.plainFilterFor(RepositoryProxy.around(new SessionStore(repository, properties, slot), slot.prefixes));
        Class<?>[] servletTypes = ReflectionUtils.findMethod(filter.getClass(), "doFilterInternal", (Class<?>[]) null).getParameterTypes();
        Map<Object, Object> attributes = new HashMap<>();
        boolean[] isTracked = {false};
        Object chain = implement(servletTypes[2], (proxy, method, arguments) -> {
            try {
                Object session = ReflectionUtils.invokeMethod(ClassUtils.getMethod(servletTypes[0], "getSession"), arguments[0]);
                Types.call(session, "setAttribute", ATTRIBUTE, ATTRIBUTE);
                isTracked[0] = SessionProxy.ofRequest(arguments[0]).filter(found -> found.changes.isUnsaved(ATTRIBUTE)).isPresent();
            } finally {
                // The filter now finds no session to save.
                attributes.clear();
            }
            return null;
        });
        Types.call(filter, "doFilter", stub(servletTypes[0], attributes), stub(servletTypes[1], attributes), chain);
        Assert.state(isTracked[0], "the library doesn't see the attributes that a request sets");
        Types.call(repository, "getSessionKey", ATTRIBUTE);
    }

    /** Throws unless a session from Tomcat could keep its ID and creation time in Redis. */
    void requireMovableSession(Slot slot) {
        Object session = new RedisSessions(repository, slot).unsavedCopyOf(new MovingSession(ATTRIBUTE, 0, 0, 0, Map.of()));
        Assert.state(ATTRIBUTE.equals(Types.call(session, "getId")), "the library can't set a session's ID");
    }

    /** Returns a request, response or servlet context that has nothing but attributes. */
    private static Object stub(Class<?> type, Map<Object, Object> attributes) {
        return implement(type, (proxy, method, arguments) -> {
            switch (method.getName()) {
                case "getAttribute":
                    return attributes.get(arguments[0]);
                case "setAttribute":
                    return attributes.put(arguments[0], arguments[1]);
                case "getServletContext":
                    return stub(method.getReturnType(), new HashMap<>());
                default:
                    return method.getReturnType() == boolean.class ? Boolean.FALSE : null;
            }
        });
    }

    private static Object implement(Class<?> type, InvocationHandler handler) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
    }
}
