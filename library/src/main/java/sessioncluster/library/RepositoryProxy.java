package sessioncluster.library;

import java.lang.ref.WeakReference;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.function.Predicate;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * A proxy between Spring Session's filter and the Redis repository. It wraps each session in a SessionProxy.
 *
 * <p>This proxy also prevents probes (the kit's one-off requests, such as readiness checks) from creating sessions in
 * Redis. Such sessions would inflate the session counts that the kit reports. Deleting them after the probe wouldn't be
 * enough, because the kit may count during the probe.
 *
 * <p>If a probe uses an existing session, that session is read and saved as usual.
 */
final class RepositoryProxy implements InvocationHandler {
    // The value of the Session-Cluster-Test header that marks a probe.
    private static final String PROBE = "probe";
    private static final String SPRING = "org.springframework.session.";
    private static final String FIELD = "sessionRepository";
    private static final String REQUEST_WRAPPER_CLASS = SPRING + "web.http.SessionRepositoryFilter$SessionRepositoryRequestWrapper";
    // How many stack frames are searched to tell whether Spring Session's filter, and not the app, has called this
    // proxy.
    private static final int NEAREST_FRAMES = 12;
    // The message with which the default repository refuses to save a session whose key is gone.
    private static final String INVALIDATED_MESSAGE = "Session was invalidated";
    private static final ThreadLocal<Boolean> IS_PROBE = new ThreadLocal<>();

    private final Object repository;
    private final IdPrefixes prefixes;
    // Used to detect attributes that the app has modified without calling setAttribute. If the app configures Spring
    // Session's `save-mode`, the detection is off and this field is null.
    //
    // Don't rename this field: session_cluster/commands/check/probe/Store.java reads it by reflection.
    private final AttributeSerializer serializer;
    private final ThreadLocal<WeakReference<Object>> lastSaved = ThreadLocal.withInitial(() -> new WeakReference<>(null));
    // The class of a probe's session. The Redis repositories use other classes, so only a probe has a MapSession.
    private final Class<?> inMemory = ClassUtils.resolveClassName(SPRING + "MapSession", getClass().getClassLoader());
    private final Method create = Types.method(SPRING + "SessionRepository", "createSession");
    private final Method save = Types.method(SPRING + "SessionRepository", "save");
    private final Method find = Types.method(SPRING + "SessionRepository", "findById");
    private final Method delete = Types.method(SPRING + "SessionRepository", "deleteById");

    private RepositoryProxy(Object repository, AppProperties properties, IdPrefixes prefixes) {
        this.prefixes = prefixes;
        this.repository = repository;
        Object target = StoredSessions.targetOf(repository);
        boolean hasDefaultMode = String.valueOf(new DirectFieldAccessor(target).getPropertyValue("saveMode")).equals("ON_SET_ATTRIBUTE");
        serializer = hasDefaultMode && !properties.savesOnlyOnSet() ? new AttributeSerializer(target) : null;
    }

    /** Makes Spring Session's filter use a RepositoryProxy. The app's repository bean is not replaced. */
    static void addTo(Object filter, AppProperties properties, IdPrefixes prefixes) {
        DirectFieldAccessor fields = new DirectFieldAccessor(filter);
        Object bean = fields.getPropertyValue(FIELD);
        Object target = StoredSessions.targetOf(bean);
        if (RedisSessions.supports(target)) {
            ClassLoader loader = target.getClass().getClassLoader();
            RepositoryProxy handler = new RepositoryProxy(bean, properties, prefixes);
            fields.setPropertyValue(FIELD, Proxy.newProxyInstance(loader, ClassUtils.getAllInterfaces(target), handler));
            StoredSessions.hideHalfWrittenIn(bean);
            SessionProxy.translateDefaultTimeout(target);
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
        if (method.equals(create)) {
            return createSession();
        }
        if (method.equals(find)) {
            return findSession((String) arguments[0]);
        }
        if (method.equals(save)) {
            SessionProxy.save(arguments[0], this::save);
            lastSaved.set(new WeakReference<>(arguments[0]));
            return null;
        }
        if (method.equals(delete)) {
            StoredSessions.delete(repository, (String) arguments[0]);
            return null;
        }
        return ReflectionUtils.invokeMethod(method, repository, arguments);
    }

    private Object createSession() {
        if (IS_PROBE.get() != null) {
            return BeanUtils.instantiateClass(inMemory);
        }
        Object session = ReflectionUtils.invokeMethod(create, repository);
        prefixes.applyTo(session);
        return wrapped(session);
    }

    /**
     * Returns the session with this ID, or null.
     *
     * <p>Right after saving a session, Spring Session's filter looks the session up again, only to compare its ID with
     * the cookie. For that lookup, this method returns the session that was just saved, which avoids a query to Redis.
     */
    private Object findSession(String id) {
        Object saved = lastSaved.get().get();
        boolean isRepeated = saved != null && Types.call(saved, "getId").equals(id) && isCalledByFilter("commitSession"::equals);
        return isRepeated ? saved : wrapped(StoredSessions.find(repository, id));
    }

    /**
     * Wraps the session in a SessionProxy if the caller is Spring Session's filter. The app can also call this
     * RepositoryProxy, through a request attribute. The app gets the plain session, because the app may pass the
     * session on to the repository bean. That bean would reject a SessionProxy.
     */
    private Object wrapped(Object session) {
        return session != null && isCalledByFilter(anyMethod -> true) ? SessionProxy.around(session, serializer, prefixes) : session;
    }

    private static boolean isCalledByFilter(Predicate<String> method) {
        return StackWalker.getInstance().walk(frames -> frames.limit(NEAREST_FRAMES)
                .anyMatch(frame -> frame.getClassName().equals(REQUEST_WRAPPER_CLASS) && method.test(frame.getMethodName())));
    }

    private void save(Object session) {
        if (inMemory.isInstance(session)) {
            // A probe's session is not saved. But the probe must fail if Redis is unreachable, as a visitor's request
            // would. So contact Redis by deleting the session, which Redis doesn't have.
            ReflectionUtils.invokeMethod(delete, repository, Types.call(session, "getId"));
            return;
        }
        try {
            ReflectionUtils.invokeMethod(save, repository, session);
        } catch (IllegalStateException failure) {
            // Ignore the failure if the session has been invalidated. Spring Session saves the session once more after
            // sending the response. By then, another request may have logged the visitor out, so the save fails. If the
            // exception reached Tomcat, Tomcat would close the keep-alive connection from nginx. The next request on
            // that connection would get status 502.
            if (!INVALIDATED_MESSAGE.equals(failure.getMessage())) {
                throw failure;
            }
        }
    }
}
