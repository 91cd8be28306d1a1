package sessioncluster.library.redis;

import java.util.HashMap;
import java.util.Map;
import org.springframework.beans.BeanUtils;
import org.springframework.util.Assert;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.support.Types;

/**
 * Tries the library's hooks with the app's version of Spring Session. The trials use a repository and a filter of their
 * own, and save nothing, so they run none of the app's filters or listeners and work while Redis is down.
 */
public final class SpringSessionTrial {
    private static final String ATTRIBUTE = "trial";

    private SpringSessionTrial() {
    }

    public static Object repositoryLike(Object appRepository) {
        Class<?> type = appRepository.getClass();
        while (!type.getName().startsWith(RepositoryCalls.SPRING)) {
            type = type.getSuperclass();
        }
        return BeanUtils.instantiateClass(type.getConstructors()[0], Types.call(appRepository, "getSessionRedisOperations"));
    }

    /** Sends a request through the filter. Throws unless the library sees the attribute that the request sets. */
    static void requireTrackedSession(AppRepository store) {
        Object filter = RepositoryProxy.plainFilterFor(RepositoryProxy.around(store));
        Class<?>[] servletTypes = ReflectionUtils.findMethod(filter.getClass(), "doFilterInternal", (Class<?>[]) null).getParameterTypes();
        Map<Object, Object> attributes = new HashMap<>();
        boolean[] isTracked = {false};
        Object chain = Types.implement(servletTypes[2], (proxy, method, arguments) -> {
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
        Types.call(store.repository, "getSessionKey", ATTRIBUTE);
    }

    /** Returns a request, response or servlet context that has nothing but attributes. */
    private static Object stub(Class<?> type, Map<Object, Object> attributes) {
        return Types.implement(type, (proxy, method, arguments) -> {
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
}
