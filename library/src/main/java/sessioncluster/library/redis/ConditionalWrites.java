package sessioncluster.library.redis;

import static org.springframework.util.ReflectionUtils.invokeMethod;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.Predicate;
import org.springframework.core.NestedExceptionUtils;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Types;

/**
 * Writes one field of a session's Redis hash, but only if the session exists and the field has the expected value. A
 * Redis transaction (WATCH and MULTI) makes the check and the write atomic. The write bypasses the repository, whose
 * save would also reset the session's expiry to what the request has read, however long ago that was.
 */
final class ConditionalWrites {
    private static final String REDIS = "org.springframework.data.redis.connection.";
    // Every save of the session by another request aborts a transaction, even if the save leaves the field alone.
    private static final int MAX_ATTEMPTS = 50;
    private static final int MAX_IDLE_CONNECTIONS = 8;

    private enum Outcome { WRITTEN, OUTDATED, ABORTED }

    private final Method connect = Types.method(REDIS + "RedisConnectionFactory", "getConnection");
    private final Method close = Types.method(REDIS + "RedisConnection", "close");
    private final Method watch = Types.method(REDIS + "RedisTxCommands", "watch");
    private final Method unwatch = Types.method(REDIS + "RedisTxCommands", "unwatch");
    private final Method multi = Types.method(REDIS + "RedisTxCommands", "multi");
    private final Method exec = Types.method(REDIS + "RedisTxCommands", "exec");
    private final Method getFields = Types.method(REDIS + "RedisHashCommands", "hMGet");
    private final Method setFields = Types.method(REDIS + "RedisHashCommands", "hMSet");
    private final Method deleteFields = Types.method(REDIS + "RedisHashCommands", "hDel");

    private final Object repository;
    private final Object template;
    private final Object factory;
    // A transaction needs a connection of its own. Without a pool, Lettuce would open one for each transaction, which
    // takes several round trips, and many more with Sentinel or TLS.
    private final boolean keepsConnections;
    private final Queue<Object> idle = new ArrayBlockingQueue<>(MAX_IDLE_CONNECTIONS);

    ConditionalWrites(Object repository) {
        this.repository = repository;
        template = Types.call(repository, "getSessionRedisOperations");
        factory = Types.call(template, "getConnectionFactory");
        keepsConnections = Types.isA(REDIS + "lettuce.LettuceConnectionFactory").test(factory)
                && !Types.isA(REDIS + "lettuce.LettucePoolingClientConfiguration").test(Types.call(factory, "getClientConfiguration"));
    }

    /**
     * Returns whether the field was written. A null `value` deletes the field. `isExpected` gets the field's bytes in
     * Redis, or null if the field is missing.
     */
    boolean write(String sessionId, String field, Predicate<byte[]> isExpected, byte[] value) {
        Write write = new Write(sessionId, field, isExpected, value);
        try {
            return inTransaction(write);
        } catch (RuntimeException failure) {
            // An external Redis may forbid transactions, and an idle connection may have broken.
            closeIdleConnections();
            boolean isWritten = withoutTransaction(write);
            Tasks.logOnce("a Redis transaction has failed with " + NestedExceptionUtils.getMostSpecificCause(failure).getClass().getName()
                    + ", so a change in place was saved without one. If the app's Redis user lacks +@transaction, grant it");
            return isWritten;
        }
    }

    private boolean inTransaction(Write write) {
        Object kept = idle.poll();
        Object connection = kept == null ? invokeMethod(connect, factory) : kept;
        boolean isIdle = false;
        try {
            Outcome outcome = Outcome.ABORTED;
            for (int attempt = 0; attempt < MAX_ATTEMPTS && outcome == Outcome.ABORTED; attempt++) {
                outcome = attempt(connection, write);
            }
            if (outcome == Outcome.ABORTED) {
                Tasks.logOnce("cannot save a change in place, because other requests have saved the session during all " + MAX_ATTEMPTS
                        + " attempts. Call setAttribute after the change");
            }
            isIdle = keepsConnections && idle.offer(connection);
            return outcome == Outcome.WRITTEN;
        } finally {
            if (!isIdle) {
                close(connection);
            }
        }
    }

    private Outcome attempt(Object connection, Write write) {
        invokeMethod(watch, connection, (Object) new byte[][] {write.key});
        if (!write.isAllowed(connection)) {
            invokeMethod(unwatch, connection);
            return Outcome.OUTDATED;
        }
        invokeMethod(multi, connection);
        write.send(connection);
        // Spring omits the reply "OK" from a transaction's results. Add a command whose result it keeps, so that only
        // an aborted transaction has no results.
        invokeMethod(getFields, connection, write.key, new byte[][] {write.creationTime});
        List<?> results = (List<?>) invokeMethod(exec, connection);
        return results == null || results.isEmpty() ? Outcome.ABORTED : Outcome.WRITTEN;
    }

    private boolean withoutTransaction(Write write) {
        Object connection = invokeMethod(connect, factory);
        try {
            boolean isAllowed = write.isAllowed(connection);
            if (isAllowed) {
                write.send(connection);
            }
            return isAllowed;
        } finally {
            close(connection);
        }
    }

    private void closeIdleConnections() {
        for (Object connection = idle.poll(); connection != null; connection = idle.poll()) {
            close(connection);
        }
    }

    private void close(Object connection) {
        Tasks.attemptSilently(() -> invokeMethod(close, connection));
    }

    private final class Write {
        final byte[] key;
        final byte[] creationTime = serialize("getHashKeySerializer", RepositoryCalls.CREATION_TIME_FIELD);
        private final byte[] field;
        private final Predicate<byte[]> isExpected;
        private final byte[] value;

        Write(String sessionId, String field, Predicate<byte[]> isExpected, byte[] value) {
            key = serialize("getKeySerializer", Types.call(repository, "getSessionKey", sessionId));
            this.field = serialize("getHashKeySerializer", field);
            this.isExpected = isExpected;
            this.value = value;
        }

        boolean isAllowed(Object connection) {
            List<?> stored = (List<?>) invokeMethod(getFields, connection, key, new byte[][] {creationTime, field});
            return stored.get(0) != null && isExpected.test((byte[]) stored.get(1));
        }

        void send(Object connection) {
            if (value == null) {
                invokeMethod(deleteFields, connection, key, new byte[][] {field});
            } else {
                invokeMethod(setFields, connection, key, Map.of(field, value));
            }
        }

        private byte[] serialize(String serializerGetter, Object name) {
            return (byte[]) invokeMethod(AttributeSerializer.WRITE, Types.call(template, serializerGetter), name);
        }
    }
}
