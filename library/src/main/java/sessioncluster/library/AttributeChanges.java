package sessioncluster.library;

import java.io.NotSerializableException;
import java.lang.reflect.Field;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Finds the session attributes that one request has changed in place, without calling setAttribute. It compares
 * checksums of their serialized form.
 */
final class AttributeChanges {
    static final String TASK = "find changed attributes with this version of Spring Session";
    private static final String FIELD_PREFIX = "sessionAttr:";
    // The failures that have been logged, identified by the value's class and the reason. The attribute's name is left
    // out, because an app that generates names would make this set grow without limit.
    private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

    private final Object session;
    private final AttributeSerializer serializer;
    private final Map<String, Watched> watched = new ConcurrentHashMap<>();

    AttributeChanges(Object session, AttributeSerializer serializer) {
        this.session = session;
        this.serializer = serializer;
    }

    /** Starts tracking a value that the app has just read or set. `value` is null if the attribute is gone. */
    void watch(String name, Object value) {
        if (name == null) {
            return;
        }
        Watched known = watched.get(name);
        if (value == null || value instanceof String || value instanceof Enum || ClassUtils.isPrimitiveWrapper(value.getClass())) {
            watched.remove(name);
        } else if (known == null || known.value != value) {
            watched.put(name, new Watched(name, value));
        }
    }

    /**
     * Tracks a value that the app has just set.
     *
     * <p>With `flush-mode=immediate`, setAttribute writes to Redis at once and leaves no pending write. The old
     * checksum then no longer matches the value in Redis, so this method computes a new checksum.
     */
    void watchAfterSet(String name, Object value) {
        if (name != null && !delta().containsKey(FIELD_PREFIX + name)) {
            watched.remove(name);
        }
        watch(name, value);
    }

    /** Runs the repository's save so that it writes a watched attribute only if the attribute has changed. */
    void saveWith(Runnable save) {
        Map<Watched, Long> written = new HashMap<>();
        Tasks.attempt(TASK, () -> watched.values().forEach(each -> written.put(each, each.prepareSave())));
        save.run();
        written.forEach((each, checksum) -> each.stored = checksum);
    }

    /**
     * Returns Spring Session's map of pending writes, keyed by Redis hash field. The result must not be cached, because
     * RedisIndexedSessionRepository replaces the map after each save.
     */
    @SuppressWarnings("unchecked")
    private Map<String, Object> delta() {
        Field delta = ReflectionUtils.findField(session.getClass(), "delta");
        ReflectionUtils.makeAccessible(delta);
        return (Map<String, Object>) ReflectionUtils.getField(delta, session);
    }

    private final class Watched {
        final Object value;
        private final String name;
        private final String field;
        // The checksum of the value when it was read or last written; null if it is unknown.
        private volatile Long stored;

        Watched(String name, Object value) {
            this.name = name;
            this.value = value;
            field = FIELD_PREFIX + name;
            stored = delta().containsKey(field) ? null : attempt(() -> serializer.checksumOf(value));
        }

        /**
         * Includes the attribute in the next save only if it has changed. Returns the checksum of the value that Redis
         * will then have.
         */
        Long prepareSave() {
            Long current = attempt(() -> serializer.checksumOf(value));
            if (current == null) {
                return stored;
            }
            if (current.equals(stored)) {
                // Cancel any pending write, because the value is unchanged. Spring calls setAttribute for a
                // session-scoped bean even if the request has only read the bean. Writing the unchanged bean to Redis
                // could overwrite a concurrent request's change.
                delta().remove(field);
                return stored;
            }
            return delta().get(field) == value || addCopy() ? current : stored;
        }

        /**
         * Adds a copy of the value to the next save; returns false if copying fails. The copy is made by serializing
         * and deserializing the value, which verifies that the next request can read it. A copy is also safe from
         * changes by other threads during the save.
         */
        private boolean addCopy() {
            Object copy = attempt(() -> serializer.copyOf(value));
            if (copy != null && watched.get(name) == this) {
                delta().put(field, copy);
            }
            return copy != null;
        }

        /** Returns the result of a serializer call, or null if the call fails. */
        private <T> T attempt(Supplier<T> work) {
            try {
                return work.get();
            } catch (RuntimeException | LinkageError | StackOverflowError failure) {
                Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
                // A ConcurrentModificationException isn't logged. It means that another thread of an asynchronous
                // request is changing the value, and a later save will pick up that change.
                if (!(cause instanceof ConcurrentModificationException)) {
                    log(cause);
                }
                return null;
            }
        }

        private void log(Throwable cause) {
            // Log the message only for a NotSerializableException. Other messages may quote the session's content.
            String reason = cause instanceof NotSerializableException ? cause.toString() : cause.getClass().getName();
            String type = value.getClass().getName();
            if (LOGGED.add(type + reason)) {
                Tasks.say("cannot save changes to " + SessionFolder.withoutIds(Packing.describe(name)) + " (" + type + "): " + reason
                        + ". Redis keeps its previous value. Make sure that the session serializer can write and read all that it contains");
            }
        }
    }
}
