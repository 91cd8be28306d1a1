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
 * Stands between Spring Session's filter and its repository for Redis, and decides which sessions are not saved.
 *
 * <p>A session that one of the kit's probes creates stays out of Redis. Deleting it afterwards would not be enough, because the
 * kit counts sessions while it probes. A session that the request already has is read and saved as usual.
 */
final class RepositoryProxy implements InvocationHandler {
    // The test header's value for a request whose sender never returns.
    private static final String PROBE = "probe";
    private static final String SPRING = "org.springframework.session.";
    private static final String FIELD = "sessionRepository";
    // The message with which the default repository refuses to save a session whose key is gone.
    private static final String HAS_ENDED = "Session was invalidated";
    private static final ThreadLocal<Boolean> IS_PROBE = new ThreadLocal<>();

    private final Object repository;
    // The repositories for Redis have session classes of their own, so only a probe has this one.
    private final Class<?> inMemory = ClassUtils.resolveClassName(SPRING + "MapSession", getClass().getClassLoader());
    private final Method create = Types.method(SPRING + "SessionRepository", "createSession");
    private final Method save = Types.method(SPRING + "SessionRepository", "save");
    private final Method delete = Types.method(SPRING + "SessionRepository", "deleteById");

    private RepositoryProxy(Object repository) {
        this.repository = repository;
    }

    /** Wraps the repository in Spring Session's filter. The app's bean stays as it is. */
    static void addTo(Object filter) {
        DirectFieldAccessor fields = new DirectFieldAccessor(filter);
        Object bean = fields.getPropertyValue(FIELD);
        Object target = Optional.ofNullable(AopProxyUtils.getSingletonTarget(bean)).orElse(bean);
        if (RedisSessions.supports(target)) {
            ClassLoader loader = target.getClass().getClassLoader();
            fields.setPropertyValue(FIELD, Proxy.newProxyInstance(loader, ClassUtils.getAllInterfaces(target), new RepositoryProxy(bean)));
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
        if (method.equals(save)) {
            save(arguments[0]);
            return null;
        }
        return ReflectionUtils.invokeMethod(method, repository, arguments);
    }

    private void save(Object session) {
        if (inMemory.isInstance(session)) {
            // There is nothing to delete, but the probe must fail like a visitor's request if the app can't reach Redis.
            ReflectionUtils.invokeMethod(delete, repository, Types.call(session, "getId"));
            return;
        }
        try {
            ReflectionUtils.invokeMethod(save, repository, session);
        } catch (IllegalStateException failure) {
            // Spring Session saves once more after the response, when a quick logout may already have ended the session. An
            // exception would make Tomcat close nginx's persistent connection, and the next visitor on it would get status 502.
            if (!HAS_ENDED.equals(failure.getMessage())) {
                throw failure;
            }
        }
    }
}
