package sessioncluster.library.redis;

import java.lang.reflect.Method;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.support.Types;

/**
 * Reads and deletes sessions in Redis, and treats a half-written session as ended.
 *
 * <p>A half-written session results from a race. One request deletes the session's Redis hash, for example at logout. A
 * concurrent request then saves its changes to the same session. That recreates the hash with only the changed fields,
 * and the incomplete hash remains until it expires.
 */
public final class RepositoryCalls {
    static final String CREATION_TIME_FIELD = "creationTime";
    static final String SPRING = "org.springframework.session.";
    private static final String MAPPER = "redisSessionMapper";
    private static final Pattern MISSING_FIELD = Pattern.compile("(creationTime|lastAccessedTime|maxInactiveInterval) key must not be null");
    public static final Method CREATE = Types.method(SPRING + "SessionRepository", "createSession");
    public static final Method SAVE = Types.method(SPRING + "SessionRepository", "save");
    static final Method FIND = Types.method(SPRING + "SessionRepository", "findById");
    public static final Method DELETE = Types.method(SPRING + "SessionRepository", "deleteById");
    private static final Method CREATION_TIME = Types.method(SPRING + "Session", "getCreationTime");

    private RepositoryCalls() {
    }

    public static boolean supports(Object repository) {
        return Types.isA(SPRING + "data.redis.RedisSessionRepository").test(repository) || isIndexed(repository);
    }

    public static boolean isIndexed(Object repository) {
        return Types.isA(SPRING + "data.redis.RedisIndexedSessionRepository").test(repository);
    }

    /**
     * Returns the session, or null if it has ended or is half-written. Ends an unreadable session if that is allowed.
     * `repository` is the app's bean.
     */
    public static Object find(Object repository, String id) {
        UnreadableSessions.Reading reading = new UnreadableSessions.Reading();
        return reading.during(() -> {
            Object session = findWhole(repository, id);
            // Without the deletion, a rollback would log the visitor in again. A probe has only a rehearsal's copy,
            // whose end the app's listeners must not see.
            if (session != null && reading.mustEnd() && !CurrentRequest.isProbe()) {
                delete(repository, id);
            }
            return reading.mustEnd() ? null : session;
        });
    }

    private static Object findWhole(Object repository, String id) {
        Instant start = Instant.now();
        Object session = unlessHalfWritten(() -> ReflectionUtils.invokeMethod(FIND, repository, id));
        // In Spring Session 2, the indexed repository doesn't throw on a half-written session, but fills in the current
        // time as the creation time. So if the session seems to have been created during this call, check the hash.
        boolean isSuspect = session != null && !((Instant) ReflectionUtils.invokeMethod(CREATION_TIME, session)).isBefore(start);
        return isSuspect && lastAccessIfLive(targetOf(repository), id).isEmpty() ? null : session;
    }

    /**
     * Returns a session's time of last access, without reading its attributes. Returns nothing if the session has ended
     * or is half-written. The indexed repository keeps the hash of an ended session for five minutes.
     */
    static Optional<Instant> lastAccessIfLive(Object repository, String id) {
        Object hashes = Types.call(Types.call(repository, "getSessionRedisOperations"), "opsForHash");
        List<?> values = (List<?>) Types.call(hashes, "multiGet", Types.call(repository, "getSessionKey", id),
                List.of(CREATION_TIME_FIELD, "lastAccessedTime", "maxInactiveInterval"));
        if (!values.stream().allMatch(Number.class::isInstance)) {
            return Optional.empty();
        }
        Instant lastAccess = Instant.ofEpochMilli(((Number) values.get(1)).longValue());
        long timeout = ((Number) values.get(2)).longValue();
        boolean hasExpired = timeout == 0 || timeout > 0 && lastAccess.plusSeconds(timeout).isBefore(Instant.now());
        return hasExpired ? Optional.empty() : Optional.of(lastAccess);
    }

    /** Deletes a session. The indexed repository reads the session first, so a half-written one must be tolerated. */
    static void delete(Object repository, String id) {
        unlessHalfWritten(() -> ReflectionUtils.invokeMethod(DELETE, repository, id));
    }

    /**
     * Makes the repository itself treat a half-written session as missing. This protects calls that bypass this class,
     * such as the app's search for a user's sessions at login. The method wraps the repository's mapper, which converts
     * a Redis hash to a session. Older Spring Session versions have no mapper field, so the method does nothing there.
     */
    @SuppressWarnings("unchecked")
    static void hideHalfWrittenIn(Object repository) {
        DirectFieldAccessor fields = new DirectFieldAccessor(targetOf(repository));
        if (fields.isReadableProperty(MAPPER)) {
            BiFunction<Object, Object, Object> strict = (BiFunction<Object, Object, Object>) fields.getPropertyValue(MAPPER);
            BiFunction<Object, Object, Object> lenient = (id, hash) -> unlessHalfWritten(() -> strict.apply(id, hash));
            fields.setPropertyValue(MAPPER, lenient);
        }
    }

    /** Returns the target if the repository bean is an AOP proxy, and otherwise the bean. */
    public static Object targetOf(Object repository) {
        return Optional.ofNullable(AopProxyUtils.getSingletonTarget(repository)).orElse(repository);
    }

    private static Object unlessHalfWritten(Supplier<Object> read) {
        try {
            return read.get();
        } catch (IllegalStateException failure) {
            if (MISSING_FIELD.matcher(String.valueOf(failure.getMessage())).matches()) {
                return null;
            }
            throw failure;
        }
    }
}
