package sessioncluster.library;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Keeps the sessions that the kit's probes create out of Redis. Deleting them afterwards would not be enough, because the kit
 * counts sessions while it probes. A session that the request already has is read and saved as usual.
 */
final class ProbeSessions implements InvocationHandler {
    // The test header's value for a request whose sender never returns.
    private static final String PROBE = "probe";
    private static final String SPRING = "org.springframework.session.";
    private static final String FIELD = "sessionRepository";
    private static final ThreadLocal<Boolean> IS_PROBE = new ThreadLocal<>();

    private final Object repository;
    // The repositories for Redis have session classes of their own, so only a probe has this one.
    private final Class<?> inMemory = ClassUtils.resolveClassName(SPRING + "MapSession", getClass().getClassLoader());
    private final Method create = Types.method(SPRING + "SessionRepository", "createSession");
    private final Method save = Types.method(SPRING + "SessionRepository", "save");
    private final Method delete = Types.method(SPRING + "SessionRepository", "deleteById");

    private ProbeSessions(Object repository) {
        this.repository = repository;
    }

    /** Wraps the repository in Spring Session's filter. The app's bean stays as it is. */
    static void addTo(Object filter) {
        DirectFieldAccessor fields = new DirectFieldAccessor(filter);
        Object bean = fields.getPropertyValue(FIELD);
        Object target = Optional.ofNullable(AopProxyUtils.getSingletonTarget(bean)).orElse(bean);
        if (RedisSessions.supports(target)) {
            ClassLoader loader = target.getClass().getClassLoader();
            fields.setPropertyValue(FIELD, Proxy.newProxyInstance(loader, ClassUtils.getAllInterfaces(target), new ProbeSessions(bean)));
        }
    }

    static void beginRequest(String testHeader) {
        if (PROBE.equals(testHeader)) {
            IS_PROBE.set(true);
        }
    }

    static void endRequest() {
        IS_PROBE.remove();
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        if (method.equals(create) && IS_PROBE.get() != null) {
            return BeanUtils.instantiateClass(inMemory);
        }
        if (method.equals(save) && inMemory.isInstance(arguments[0])) {
            // There is nothing to delete, but the probe must fail like a visitor's request if the app can't reach Redis.
            return ReflectionUtils.invokeMethod(delete, repository, Types.call(arguments[0], "getId"));
        }
        return ReflectionUtils.invokeMethod(method, repository, arguments);
    }
}
