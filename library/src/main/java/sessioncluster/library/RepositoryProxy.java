package sessioncluster.library;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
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
    private static final String SPRING = "org.springframework.session.";
    static final String FILTER = SPRING + "web.http.SessionRepositoryFilter";
    private static final String FIELD = "sessionRepository";

    private final SessionStore store;
    private final IdPrefixes prefixes;
    // The class of a probe's session. The Redis repositories use other classes, so only a probe has a MapSession.
    private final Class<?> inMemory = ClassUtils.resolveClassName(SPRING + "MapSession", getClass().getClassLoader());
    private final Method create = Types.method(SPRING + "SessionRepository", "createSession");
    private final Method save = Types.method(SPRING + "SessionRepository", "save");
    private final Method find = Types.method(SPRING + "SessionRepository", "findById");
    private final Method delete = Types.method(SPRING + "SessionRepository", "deleteById");

    private RepositoryProxy(SessionStore store, IdPrefixes prefixes) {
        this.store = store;
        this.prefixes = prefixes;
    }

    static Object repositoryBeanOf(Object filter) {
        return new DirectFieldAccessor(filter).getPropertyValue(FIELD);
    }

    /**
     * Returns Spring Session's filter with a RepositoryProxy in it. The app's repository bean is not replaced. Throws if
     * the proxy doesn't work with the app's version of Spring Session.
     */
    static Object addTo(Object filter, Slot slot, AppProperties properties) {
        SessionStore store = new SessionStore(repositoryBeanOf(filter), properties, slot);
        new SpringSessionTrial(store.repository).requireTrackedSession(slot, properties);
        AttributeVersions.enableIn(Types.call(store.repository, "getSessionRedisOperations"));
        StoredSessions.hideHalfWrittenIn(store.bean);
        SessionProxy.translateDefaultTimeout(store.repository);
        new SessionIdHooks(filter).withholdIdFrom(request -> SessionProxy.ofRequest(request).filter(session -> session.saves.hasEnded()).isPresent());
        return withRepository(filter, around(store, slot.prefixes));
    }

    static Object around(SessionStore store, IdPrefixes prefixes) {
        Object repository = store.repository;
        return Proxy.newProxyInstance(repository.getClass().getClassLoader(), ClassUtils.getAllInterfaces(repository), new RepositoryProxy(store, prefixes));
    }

    static Object plainFilterFor(Object repository) {
        return BeanUtils.instantiateClass(ClassUtils.resolveClassName(FILTER, RepositoryProxy.class.getClassLoader()).getConstructors()[0], repository);
    }

    /**
     * Returns a copy of the filter, because its field for the repository is final, and Java 26 warns about writing such
     * a field. Only an app's subclass of the filter, whose constructor is unknown, is changed in place.
     */
    private static Object withRepository(Object filter, Object repository) {
        if (!filter.getClass().getName().equals(FILTER)) {
            new DirectFieldAccessor(filter).setPropertyValue(FIELD, repository);
            return filter;
        }
        Object copy = plainFilterFor(repository);
        ReflectionUtils.shallowCopyFieldState(filter, copy);
        return copy;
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
            saveSession(arguments[0]);
            return null;
        }
        if (method.equals(delete)) {
            StoredSessions.delete(store.bean, (String) arguments[0]);
            return null;
        }
        return ReflectionUtils.invokeMethod(method, store.bean, arguments);
    }

    private Object createSession() {
        if (CurrentRequest.isProbe()) {
            return BeanUtils.instantiateClass(inMemory);
        }
        Object session = ReflectionUtils.invokeMethod(create, store.bean);
        prefixes.applyTo(session);
        return wrapped(session, null, new AttributeVersions());
    }

    private Object findSession(String id) {
        AttributeVersions read = new AttributeVersions();
        Object session = read.recordDuring(() -> StoredSessions.find(store.bean, id));
        return session == null ? null : wrapped(session, id, read);
    }

    /**
     * Wraps the session in a SessionProxy if the caller is Spring Session's filter. The app can also call this
     * RepositoryProxy, through a request attribute. The app gets the plain session, because the app may pass the
     * session on to the repository bean. That bean would reject a SessionProxy.
     */
    private Object wrapped(Object session, String foundId, AttributeVersions read) {
        return isCalledByFilter() ? SessionProxy.around(session, foundId, read, store, prefixes) : session;
    }

    private static boolean isCalledByFilter() {
        return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).walk(frames -> frames
                .map(StackWalker.StackFrame::getDeclaringClass)
                .dropWhile(type -> type == RepositoryProxy.class || Proxy.isProxyClass(type))
                .findFirst().filter(caller -> caller.getName().startsWith(SPRING + "web.")).isPresent());
    }

    private void saveSession(Object session) {
        if (inMemory.isInstance(session)) {
            // A probe's session is not saved. But the probe must fail if Redis is unreachable, as a visitor's request
            // would. So contact Redis by deleting the session, which Redis doesn't have.
            ReflectionUtils.invokeMethod(delete, store.bean, Types.call(session, "getId"));
            return;
        }
        SessionProxy.behind(session).ifPresentOrElse(proxy -> proxy.saves.save(CurrentRequest.isCommitted()), () -> store.save(session));
    }
}
