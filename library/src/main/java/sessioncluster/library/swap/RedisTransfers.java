package sessioncluster.library.swap;

import java.lang.reflect.Method;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import org.springframework.util.Assert;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.copying.CopyContext;
import sessioncluster.library.copying.RoundTrip;
import sessioncluster.library.redis.AttributeSerializer;
import sessioncluster.library.redis.RepositoryCalls;
import sessioncluster.library.redis.SessionProxy;
import sessioncluster.library.redis.SpringSessionTrial;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Types;

/**
 * Reads, saves and deletes sessions that move into or out of Redis. It uses the app's Spring Session repository, so
 * that the app's serializer, index and events also apply to these sessions.
 */
public final class RedisTransfers {
    private static final String SERIALIZER = "org.springframework.data.redis.serializer.";
    private static final String CONNECTION = "org.springframework.data.redis.connection.";
    // Must agree with FULL_PERCENT in roles/redis/memory.py.
    private static final double FULL_SHARE = 0.95;
    final RoundTrip roundTrip;
    private final Object repository;
    private final Method setAttribute = Types.method(SessionProxy.SESSION, "setAttribute");
    private final Method setLastUse = Types.method(SessionProxy.SESSION, "setLastAccessedTime");
    private final Method setTimeout = Types.method(SessionProxy.SESSION, "setMaxInactiveInterval");

    /** Redis has no room for another session. */
    static final class FullException extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    RedisTransfers(Object repository, CopyContext copying) {
        this.repository = repository;
        roundTrip = new AttributeSerializer(repository).roundTrip(copying);
    }

    /** Throws unless a session from Tomcat could keep its ID and creation time in Redis. */
    public static void requireSupport(Object appRepository, CopyContext copying) {
        MovingSession trial = new MovingSession("trial", 0, 0, 0, Map.of());
        Object session = new RedisTransfers(SpringSessionTrial.repositoryLike(appRepository), copying).unsavedCopyOf(trial);
        Assert.state(trial.id.equals(Types.call(session, "getId")), "the library can't set a session's ID");
    }

    boolean has(String id) {
        return RepositoryCalls.find(repository, id) != null;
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
        boolean isIndexed = RepositoryCalls.isIndexed(repository);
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
        if (isFull()) {
            throw new FullException();
        }
        ReflectionUtils.invokeMethod(RepositoryCalls.SAVE, repository, unsavedCopyOf(old));
    }

    /** A Redis that evicts keys accepts every write, and loses another session for it. So ask for its memory first. */
    private boolean isFull() {
        Object factory = Types.call(Types.call(repository, "getSessionRedisOperations"), "getConnectionFactory");
        Object connection = ReflectionUtils.invokeMethod(Types.method(CONNECTION + "RedisConnectionFactory", "getConnection"), factory);
        try {
            Method info = ReflectionUtils.findMethod(connection.getClass(), "info", String.class);
            Properties memory = (Properties) ReflectionUtils.invokeMethod(info, connection, "memory");
            long limit = Long.parseLong(memory.getProperty("maxmemory"));
            return limit > 0 && Long.parseLong(memory.getProperty("used_memory")) > limit * FULL_SHARE;
        } catch (RuntimeException unknown) {
            // An external Redis may refuse INFO. If Redis is down instead, the save fails too.
            Tasks.logOnce("cannot tell whether Redis has room for the sessions: " + unknown.getClass().getSimpleName());
            return false;
        } finally {
            ReflectionUtils.invokeMethod(Types.method(CONNECTION + "RedisConnection", "close"), connection);
        }
    }

    @SuppressWarnings("unchecked")
    private Object unsavedCopyOf(MovingSession old) {
        Object session = ReflectionUtils.invokeMethod(RepositoryCalls.CREATE, repository);
        // Spring Session has no API to set a session's ID or creation time.
        Object values = Types.field(session, "cached");
        Types.call(values, "setId", old.id);
        Types.call(values, "setCreationTime", Instant.ofEpochMilli(old.created));
        ((Map<String, Object>) Types.field(session, "delta")).put("creationTime", old.created);
        old.attributes.forEach((name, value) -> ReflectionUtils.invokeMethod(setAttribute, session, name, value));
        ReflectionUtils.invokeMethod(setTimeout, session, old.timeout > 0 ? Duration.ofSeconds(old.timeout) : SessionProxy.NEVER);
        ReflectionUtils.invokeMethod(setLastUse, session, Instant.ofEpochMilli(old.lastUsed));
        return session;
    }

    private Object findReadable(String id) {
        try {
            return RepositoryCalls.find(repository, id);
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
        return Boolean.TRUE.equals(ReflectionUtils.invokeMethod(ReflectionUtils.findMethod(redis.getClass(), "delete", Object.class), redis, key));
    }
}
