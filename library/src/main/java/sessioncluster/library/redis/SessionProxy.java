package sessioncluster.library.redis;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Optional;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.support.Types;

/**
 * Wraps a session from Redis for one request, and adds two behaviours of Tomcat's sessions. First, a change to an
 * attribute object is saved even if the app doesn't call setAttribute again. Second, a timeout of zero or less means
 * that the session never expires.
 */
public final class SessionProxy implements InvocationHandler {
    // The timeout (68 years) that is stored when the app sets a timeout of zero or less. Tomcat never expires such a
    // session, whereas Redis would expire it immediately.
    public static final Duration NEVER = Duration.ofSeconds(Integer.MAX_VALUE);
    private static final Duration NEVER_FOR_APP = Duration.ofSeconds(-1);
    private static final String DEFAULT_TIMEOUT = "defaultMaxInactiveInterval";
    public static final String SESSION = "org.springframework.session.Session";
    // The request attribute in which Spring Session's filter stores the request's HttpSession.
    private static final String CURRENT_SESSION = "org.springframework.session.SessionRepository.CURRENT_SESSION";
    private static final Method GET_TIMEOUT = Types.method(SESSION, "getMaxInactiveInterval");
    private static final Method SET_TIMEOUT = Types.method(SESSION, "setMaxInactiveInterval");

    final RequestSaves saves;
    final AttributeChanges changes;
    private final Object session;
    private final IdPrefixes prefixes;

    private SessionProxy(Object session, String foundId, AttributeVersions read, AppRepository store) {
        prefixes = store.prefixes;
        this.session = session;
        changes = new AttributeChanges(session, store, read);
        saves = new RequestSaves(session, foundId, store, changes);
    }

    /** Returns a proxy for a session. For a new session, `foundId` is null and `read` is empty. */
    static Object around(Object session, String foundId, AttributeVersions read, AppRepository store) {
        return Types.implement(GET_TIMEOUT.getDeclaringClass(), new SessionProxy(session, foundId, read, store));
    }

    /** Returns the handler of a session that `around` has returned, and nothing for any other object. */
    static Optional<SessionProxy> behind(Object session) {
        Object handler = session instanceof Proxy ? Proxy.getInvocationHandler(session) : null;
        return handler instanceof SessionProxy ? Optional.of((SessionProxy) handler) : Optional.empty();
    }

    static Optional<SessionProxy> ofRequest(Object request) {
        return behind(Types.call(SessionIdHooks.attributeOf(request, CURRENT_SESSION), "getSession"));
    }

    /**
     * Replaces the repository's default timeout with NEVER if it is zero or less. In Spring Session 2, the indexed
     * repository stores the timeout as seconds or null, not as a Duration.
     */
    static void translateDefaultTimeout(Object repository) {
        Object timeout = Types.field(repository, DEFAULT_TIMEOUT);
        if (timeout instanceof Duration && meansNever(timeout)) {
            Types.setField(repository, DEFAULT_TIMEOUT, NEVER);
        } else if (timeout instanceof Integer && (Integer) timeout <= 0) {
            Types.setField(repository, DEFAULT_TIMEOUT, (int) NEVER.getSeconds());
        }
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) {
        if (method.equals(SET_TIMEOUT) && meansNever(arguments[0])) {
            return ReflectionUtils.invokeMethod(method, session, NEVER);
        }
        String name = method.getName();
        String attribute = arguments != null && arguments[0] instanceof String ? (String) arguments[0] : null;
        if (attribute != null && (name.equals("setAttribute") || name.equals("removeAttribute"))) {
            changes.set(attribute, arguments.length > 1 ? arguments[1] : null, () -> ReflectionUtils.invokeMethod(method, session, arguments));
            return null;
        }
        if (attribute != null && name.equals("getAttribute")) {
            changes.track(attribute);
        }
        Object result = ReflectionUtils.invokeMethod(method, session, arguments);
        if (name.equals("changeSessionId")) {
            prefixes.applyTo(session);
            return Types.call(session, "getId");
        }
        return method.equals(GET_TIMEOUT) && NEVER.equals(result) ? NEVER_FOR_APP : result;
    }

    private static boolean meansNever(Object timeout) {
        return ((Duration) timeout).compareTo(Duration.ZERO) <= 0;
    }
}
