package sessioncluster.library;

import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ReflectionUtils;

/**
 * Reads, saves and deletes sessions that move into or out of Redis. It uses the app's Spring Session repository, so
 * that the app's serializer, index and events also apply to these sessions.
 */
final class RedisSessions {
    private static final String SPRING = "org.springframework.session.";
    private static final String SERIALIZER = "org.springframework.data.redis.serializer.";
    private static final String INDEXED = SPRING + "data.redis.RedisIndexedSessionRepository";
    final RoundTrip roundTrip;
    private final Object repository;
    private final Method create = Types.method(SPRING + "SessionRepository", "createSession");
    private final Method save = Types.method(SPRING + "SessionRepository", "save");
    private final Method setAttribute = Types.method(SPRING + "Session", "setAttribute");
    private final Method setLastUse = Types.method(SPRING + "Session", "setLastAccessedTime");
    private final Method setTimeout = Types.method(SPRING + "Session", "setMaxInactiveInterval");

    RedisSessions(Object repository, Slot slot) {
        this.repository = repository;
        roundTrip = RoundTrip.of(slot, repository);
    }

    static boolean supports(Object repository) {
        return Types.isA(SPRING + "data.redis.RedisSessionRepository").test(repository) || isIndexed(repository);
    }

    static boolean isIndexed(Object repository) {
        return Types.isA(INDEXED).test(repository);
    }

    boolean has(String id) {
        return StoredSessions.find(repository, id) != null;
    }

    /** Reads a session from Redis. Returns null if the session has ended, or if the app's serializer fails on it. */
    MovingSession find(String id) {
        Object stored = findReadable(id);
        if (stored == null) {
            return null;
        }
        Map<String, Object> attributes = new TreeMap<>();
        for (Object name : (Set<?>) Types.call(stored, "getAttributeNames")) {
            attributes.put((String) name, Types.call(stored, "getAttribute", name));
        }
        long seconds = ((Duration) Types.call(stored, "getMaxInactiveInterval")).getSeconds();
        long created = ((Instant) Types.call(stored, "getCreationTime")).toEpochMilli();
        long lastUsed = ((Instant) Types.call(stored, "getLastAccessedTime")).toEpochMilli();
        return new MovingSession(id, created, lastUsed, seconds >= SessionProxy.NEVER.getSeconds() ? -1 : (int) seconds, attributes);
    }

    /**
     * Deletes a session from Redis because the session is moving into memory. Returns whether Redis had the session.
     * The keys are deleted directly, because RedisIndexedSessionRepository.deleteById would wrongly notify the app that
     * the session has ended.
     */
    boolean remove(String id) {
        boolean isIndexed = isIndexed(repository);
        Object indexed = isIndexed ? findReadable(id) : null;
        boolean hasExisted = deleteKey(Types.call(repository, "getSessionKey", id));
        if (isIndexed) {
            deleteExpiresKey(id);
        }
        if (indexed != null) {
            Types.call(repository, "cleanupPrincipalIndex", indexed);
        }
        return hasExisted;
    }

    void save(MovingSession old) {
        invoke(save, repository, unsavedCopyOf(old));
    }

    @SuppressWarnings("unchecked")
    Object unsavedCopyOf(MovingSession old) {
        Object session = invoke(create, repository);
        // Spring Session has no API to set a session's ID or creation time.
        DirectFieldAccessor fields = new DirectFieldAccessor(session);
        Object values = fields.getPropertyValue("cached");
        Types.call(values, "setId", old.id);
        Types.call(values, "setCreationTime", Instant.ofEpochMilli(old.created));
        ((Map<String, Object>) fields.getPropertyValue("delta")).put("creationTime", old.created);
        old.attributes.forEach((name, value) -> invoke(setAttribute, session, name, value));
        invoke(setTimeout, session, old.timeout > 0 ? Duration.ofSeconds(old.timeout) : SessionProxy.NEVER);
        invoke(setLastUse, session, Instant.ofEpochMilli(old.lastUsed));
        return session;
    }

    private Object findReadable(String id) {
        try {
            return StoredSessions.find(repository, id);
        } catch (RuntimeException failure) {
            if (Types.isA(SERIALIZER + "SerializationException").test(failure)) {
                return null;
            }
            throw failure;
        }
    }

    /**
     * Deletes the `expires` key that the indexed repository keeps for each session. After a plain deletion, Redis would
     * notify the repository on every server, and each repository would log the session's ID. The ID must remain secret,
     * because the session is still valid in memory. So the key is first given a name that the repositories ignore.
     */
    private void deleteExpiresKey(String id) {
        Object redis = Types.call(repository, "getSessionRedisOperations");
        Object key = Types.call(repository, "getExpiredKey", id);
        if (Boolean.TRUE.equals(Types.call(redis, "hasKey", key))) {
            Object unwatchedKey = Types.call(repository, "getSessionKey", "moved:" + id);
            Types.call(redis, "rename", key, unwatchedKey);
            deleteKey(unwatchedKey);
        }
    }

    private boolean deleteKey(Object key) {
        Object redis = Types.call(repository, "getSessionRedisOperations");
        return Boolean.TRUE.equals(invoke(ReflectionUtils.findMethod(redis.getClass(), "delete", Object.class), redis, key));
    }

    private static Object invoke(Method method, Object target, Object... arguments) {
        return ReflectionUtils.invokeMethod(method, target, arguments);
    }
}
