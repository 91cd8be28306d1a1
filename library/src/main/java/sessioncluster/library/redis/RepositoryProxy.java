package sessioncluster.library.redis;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.slot.AppProperties;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Types;

/**
 * A proxy between Spring Session's filter and the Redis repository. It wraps each session in a SessionProxy.
 *
 * <p>This proxy also prevents probes from creating sessions in Redis. Such sessions would inflate the session counts
 * that the kit reports. Deleting them after the probe wouldn't be enough, because the kit may count during the probe.
 *
 * <p>If a probe uses an existing session, that session is read and saved as usual.
 */
public final class RepositoryProxy implements InvocationHandler {
    public static final String FILTER = RepositoryCalls.SPRING + "web.http.SessionRepositoryFilter";
    private static final String FIELD = "sessionRepository";

    private final AppRepository store;
    // The class of a probe's session. The Redis repositories use other classes, so only a probe has a MapSession.
    private final Class<?> inMemory = ClassUtils.resolveClassName(RepositoryCalls.SPRING + "MapSession", getClass().getClassLoader());

    private RepositoryProxy(AppRepository store) {
        this.store = store;
    }

    public static Object repositoryBeanOf(Object filter) {
        return Types.field(filter, FIELD);
    }

    /**
     * Returns Spring Session's filter with a RepositoryProxy in it. The app's repository bean is not replaced. Throws if
     * the proxy doesn't work with the app's version of Spring Session.
     */
    public static Object addTo(Object filter, Slot slot, AppProperties properties, IdPrefixes prefixes) {
        AppRepository store = new AppRepository(repositoryBeanOf(filter), properties, slot, prefixes);
        SpringSessionTrial.requireTrackedSession(new AppRepository(SpringSessionTrial.repositoryLike(store.repository), properties, slot, prefixes));
        AttributeVersions.enableIn(Types.call(store.repository, "getSessionRedisOperations"), new UnreadableSessions(slot));
        RepositoryCalls.hideHalfWrittenIn(store.bean);
        SessionProxy.translateDefaultTimeout(store.repository);
        new SessionIdHooks(filter).withholdIdFrom(request -> SessionProxy.ofRequest(request).filter(session -> session.saves.hasEnded()).isPresent());
        return withRepository(filter, around(store));
    }

    static Object around(AppRepository store) {
        Object repository = store.repository;
        return Proxy.newProxyInstance(repository.getClass().getClassLoader(), ClassUtils.getAllInterfaces(repository), new RepositoryProxy(store));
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
            Types.setField(filter, FIELD, repository);
            return filter;
        }
        Object copy = plainFilterFor(repository);
        ReflectionUtils.shallowCopyFieldState(filter, copy);
        return copy;
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        if (method.equals(RepositoryCalls.CREATE)) {
            return createSession();
        }
        if (method.equals(RepositoryCalls.FIND)) {
            return findSession((String) arguments[0]);
        }
        if (method.equals(RepositoryCalls.SAVE)) {
            saveSession(arguments[0]);
            return null;
        }
        if (method.equals(RepositoryCalls.DELETE)) {
            RepositoryCalls.delete(store.bean, (String) arguments[0]);
            return null;
        }
        return ReflectionUtils.invokeMethod(method, store.bean, arguments);
    }

    private Object createSession() {
        if (CurrentRequest.isProbe()) {
            return BeanUtils.instantiateClass(inMemory);
        }
        Object session = ReflectionUtils.invokeMethod(RepositoryCalls.CREATE, store.bean);
        store.prefixes.applyTo(session);
        return wrapped(session, null, new AttributeVersions());
    }

    private Object findSession(String id) {
        AttributeVersions read = new AttributeVersions();
        Object session = read.recordDuring(() -> RepositoryCalls.find(store.bean, id));
        return session == null ? null : wrapped(session, id, read);
    }

    /**
     * Wraps the session in a SessionProxy if the caller is Spring Session's filter. The app can also call this
     * RepositoryProxy, through a request attribute. The app gets the plain session, because the app may pass the
     * session on to the repository bean. That bean would reject a SessionProxy.
     */
    private Object wrapped(Object session, String foundId, AttributeVersions read) {
        return isCalledByFilter() ? SessionProxy.around(session, foundId, read, store) : session;
    }

    private static boolean isCalledByFilter() {
        return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).walk(frames -> frames
                .map(StackWalker.StackFrame::getDeclaringClass)
                .dropWhile(type -> type == RepositoryProxy.class || Proxy.isProxyClass(type))
                .findFirst().filter(caller -> caller.getName().startsWith(RepositoryCalls.SPRING + "web.")).isPresent());
    }

    private void saveSession(Object session) {
        if (inMemory.isInstance(session)) {
            // A probe's session is not saved. But the probe must fail if Redis is unreachable, as a visitor's request
            // would. So contact Redis by deleting the session, which Redis doesn't have.
            ReflectionUtils.invokeMethod(RepositoryCalls.DELETE, store.bean, Types.call(session, "getId"));
            return;
        }
        SessionProxy.behind(session).ifPresentOrElse(proxy -> proxy.saves.save(CurrentRequest.isCommitted()), () -> store.save(session));
    }
}
