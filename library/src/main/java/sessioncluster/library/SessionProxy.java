package sessioncluster.library;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ReflectionUtils;

/**
 * Wraps a session from Redis for one request, and adds two behaviours of Tomcat's sessions. First, a change to an
 * attribute object is saved even if the app doesn't call setAttribute again. Second, a timeout of zero or less means
 * that the session never expires.
 */
final class SessionProxy implements InvocationHandler {
    // The timeout (68 years) that is stored when the app sets a timeout of zero or less. Tomcat never expires such a
    // session, whereas Redis would expire it immediately.
    static final Duration NEVER = Duration.ofSeconds(Integer.MAX_VALUE);
    private static final Duration NEVER_FOR_APP = Duration.ofSeconds(-1);
    private static final String DEFAULT_TIMEOUT = "defaultMaxInactiveInterval";
    private static final String SESSION = "org.springframework.session.Session";
    private static final Method GET_TIMEOUT = Types.method(SESSION, "getMaxInactiveInterval");
    private static final Method SET_TIMEOUT = Types.method(SESSION, "setMaxInactiveInterval");

    private final Object session;
    private final IdPrefixes prefixes;
    // Detects attributes that change without setAttribute; null if the app has set Spring Session's `save-mode` itself.
    private final AttributeChanges changes;
    // Keeps two threads of an asynchronous request from saving at the same time. Each save clears the session's list of
    // unsaved changes, so one thread could clear changes that the other thread has not written yet.
    private final Lock saving = new ReentrantLock();

    private SessionProxy(Object session, AttributeSerializer serializer, IdPrefixes prefixes) {
        this.prefixes = prefixes;
        this.session = session;
        changes = serializer == null ? null : new AttributeChanges(session, serializer);
    }

    /** Returns a proxy for the session. If `serializer` is null, the proxy doesn't track changed attributes. */
    static Object around(Object session, AttributeSerializer serializer, IdPrefixes prefixes) {
        Class<?> type = GET_TIMEOUT.getDeclaringClass();
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, new SessionProxy(session, serializer, prefixes));
    }

    static boolean isAround(Object session) {
        return session instanceof Proxy && Proxy.getInvocationHandler(session) instanceof SessionProxy;
    }

    /** Saves the session through `repository`, and unwraps the session first if it is a proxy. */
    static void save(Object session, Consumer<Object> repository) {
        if (isAround(session)) {
            ((SessionProxy) Proxy.getInvocationHandler(session)).saveTo(repository);
        } else {
            repository.accept(session);
        }
    }

    /**
     * Replaces the repository's default timeout with NEVER if it is zero or less. In Spring Session 2, the indexed
     * repository stores the timeout as seconds or null, not as a Duration.
     */
    static void translateDefaultTimeout(Object repository) {
        DirectFieldAccessor fields = new DirectFieldAccessor(repository);
        Object timeout = fields.getPropertyValue(DEFAULT_TIMEOUT);
        if (timeout instanceof Duration && meansNever(timeout)) {
            fields.setPropertyValue(DEFAULT_TIMEOUT, NEVER);
        } else if (timeout instanceof Integer && (Integer) timeout <= 0) {
            fields.setPropertyValue(DEFAULT_TIMEOUT, (int) NEVER.getSeconds());
        }
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        if (method.equals(SET_TIMEOUT) && meansNever(arguments[0])) {
            return ReflectionUtils.invokeMethod(method, session, NEVER);
        }
        Object result = ReflectionUtils.invokeMethod(method, session, arguments);
        if (method.getName().equals("changeSessionId")) {
            prefixes.applyTo(session);
            return Types.call(session, "getId");
        }
        if (changes != null) {
            Tasks.attempt(AttributeChanges.TASK, () -> watch(method.getName(), arguments, result));
        }
        return method.equals(GET_TIMEOUT) && NEVER.equals(result) ? NEVER_FOR_APP : result;
    }

    private static boolean meansNever(Object timeout) {
        return ((Duration) timeout).compareTo(Duration.ZERO) <= 0;
    }

    private void watch(String method, Object[] arguments, Object result) {
        if (method.equals("getAttribute") || method.equals("removeAttribute")) {
            changes.watch((String) arguments[0], result);
        } else if (method.equals("setAttribute")) {
            changes.watchAfterSet((String) arguments[0], arguments[1]);
        }
    }

    private void saveTo(Consumer<Object> repository) {
        if (changes == null || !tryLockForSave()) {
            repository.accept(session);
            return;
        }
        try {
            changes.saveWith(() -> repository.accept(session));
        } finally {
            saving.unlock();
        }
    }

    /**
     * Takes the lock `saving`, or returns false after one second. Without the timeout, two threads could deadlock. One
     * would hold an attribute object's monitor and wait for `saving`. The other would hold `saving` and wait for the
     * monitor.
     */
    private boolean tryLockForSave() {
        try {
            return saving.tryLock() || saving.tryLock(1, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
