package sessioncluster.library.redis;

import java.io.NotSerializableException;
import java.lang.reflect.Method;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Types;

/**
 * Saves the changes to one request's session attributes that Spring Session would lose.
 *
 * <p>A change in place shows in the checksum of the attribute's serialized form. But a different checksum is only a
 * guess, because a page that shows a cart may also fill the cart's cache. So this class never replaces a value that
 * another request has written or removed since this request read it. Spring Session saves whatever the app has passed
 * to setAttribute as usual, without that condition.
 */
final class AttributeChanges {
    private static final String TRACK = "track the changes to a session";
    private static final Method GET_ATTRIBUTE = Types.method(SessionProxy.SESSION, "getAttribute");
    // The failures that have been logged, identified by the value's class and the reason. The attribute's name is left
    // out, because an app that generates names would make this set grow without limit.
    private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

    private final Object session;
    private final AppRepository store;
    private final PendingWrites pending;
    private final AttributeVersions read;
    private final Map<String, Attribute> used = new ConcurrentHashMap<>();
    // With `flush-mode=immediate`, setAttribute writes at once, and only the next save checks that the session exists.
    private volatile boolean hasUncheckedWrite;

    /** `read` has the versions with which the repository has loaded the session. */
    AttributeChanges(Object session, AppRepository store, AttributeVersions read) {
        this.session = session;
        this.store = store;
        this.read = read;
        pending = new PendingWrites(session);
    }

    /** Starts tracking an attribute that the app is about to read, set or remove. */
    void track(String name) {
        if (!used.containsKey(name)) {
            Tasks.attempt(TRACK, () -> used.putIfAbsent(name, new Attribute(name)));
        }
    }

    /** Runs the session's setAttribute or removeAttribute. For a removal, `value` is null. */
    void set(String name, Object value, Supplier<?> call) {
        track(name);
        AttributeVersions written = new AttributeVersions();
        written.recordDuring(call);
        Tasks.attempt(TRACK, () -> used.get(name).afterSet(value, written));
    }

    boolean isUnsaved(String name) {
        return used.containsKey(name) && pending.has(name);
    }

    /** Returns whether the app has set or removed an attribute since the last successful save. */
    boolean hasUnconfirmedSet() {
        return hasUncheckedWrite || pending.hasAnyAttribute();
    }

    /** Runs the repository's save, and then saves the changes in place. */
    void saveWith(Supplier<?> repositorySave) {
        Map<Attribute, Content> set = new HashMap<>();
        Map<Attribute, Content> changedInPlace = new HashMap<>();
        Tasks.attempt(TRACK, () -> findChanges(set, changedInPlace));
        AttributeVersions written = new AttributeVersions();
        written.recordDuring(repositorySave);
        hasUncheckedWrite = false;
        set.forEach((attribute, content) -> attribute.markStored(content, written.of(content.value)));
        changedInPlace.forEach(Attribute::writeUnlessOutdated);
    }

    /**
     * Saves all changes after Spring Session's last save. The app may have called setAttribute hours ago, so those
     * values must not replace newer ones either.
     */
    void saveRemaining() {
        Map<Attribute, Content> changed = new HashMap<>();
        findChanges(changed, changed);
        changed.forEach(Attribute::writeUnlessOutdated);
    }

    private void findChanges(Map<Attribute, Content> set, Map<Attribute, Content> changedInPlace) {
        for (Attribute attribute : used.values()) {
            Content current = attribute.content();
            boolean isUnchanged = current.checksum != null && current.checksum.equals(attribute.storedChecksum);
            if (!pending.has(attribute.name)) {
                if (current.checksum != null && !isUnchanged) {
                    changedInPlace.put(attribute, current);
                }
            } else if (isUnchanged && attribute.hasAppChecksums) {
                // Spring calls setAttribute for a session-scoped bean even if the request has only read the bean.
                // Writing the unchanged bean could undo a concurrent request's change.
                pending.cancel(attribute.name);
            } else {
                set.put(attribute, current);
            }
        }
    }

    private static boolean canChangeInPlace(Object value) {
        return value != null && !(value instanceof String || value instanceof Enum || ClassUtils.isPrimitiveWrapper(value.getClass()));
    }

    /** An attribute's value at one moment. The checksum is null if no change in place can be detected. */
    private static final class Content {
        final Object value;
        final Long checksum;

        Content(Object value, Long checksum) {
            this.value = value;
            this.checksum = checksum;
        }
    }

    private final class Attribute {
        final String name;
        // Only checksums by the app's own serializer prove that a write would change nothing in Redis.
        final boolean hasAppChecksums = store.detectsChanges && store.serializer.isRepeatable();
        // The checksum of the value when this request read it or last wrote it; null if it is unknown.
        volatile Long storedChecksum;
        // The version that Redis had at that time; null if Redis had no such attribute.
        private volatile Long storedVersion;
        private volatile Object value;

        Attribute(String name) {
            this.name = name;
            value = ReflectionUtils.invokeMethod(GET_ATTRIBUTE, session, name);
            // An app's own repository may have put the attribute into a new session, so that Redis doesn't have it yet.
            markStored(pending.has(name) ? new Content(value, null) : content(), read.of(value));
            if (storedChecksum != null && storedVersion == null) {
                store.reportUnknownVersion();
            }
        }

        Content content() {
            Object current = value;
            if (!store.detectsChanges || !canChangeInPlace(current)) {
                return new Content(current, null);
            }
            AttributeSerializer serializer = store.serializer;
            return new Content(current, attempt(current,
                    () -> hasAppChecksums ? serializer.checksumOf(current) : serializer.repeatableChecksumOf(current)));
        }

        void afterSet(Object newValue, AttributeVersions written) {
            if (newValue != value) {
                value = newValue;
                storedChecksum = null;
            }
            // With `flush-mode=immediate`, setAttribute has already written the value.
            if (!pending.has(name)) {
                markStored(content(), written.of(newValue));
                hasUncheckedWrite = true;
            }
        }

        void markStored(Content stored, Long version) {
            storedChecksum = stored.checksum;
            storedVersion = version;
        }

        void writeUnlessOutdated(Content changed) {
            byte[] bytes = changed.value == null ? null : attempt(changed.value, () -> readableBytesOf(changed.value));
            if (changed.value != null && bytes == null) {
                return;
            }
            Tasks.attempt("save a change in place", () -> {
                if (store.writeAttribute(session, name, storedVersion, bytes)) {
                    markStored(changed, bytes == null ? null : Checksums.of(bytes));
                }
            });
        }

        /** Serializes a value, and verifies that the next request can read the result. */
        private byte[] readableBytesOf(Object changed) {
            byte[] bytes = store.serializer.serialize(changed);
            return store.serializer.deserialize(bytes) == null ? null : bytes;
        }

        /** Returns the result of a serializer call for `subject`, or null if the call fails. */
        private <T> T attempt(Object subject, Supplier<T> work) {
            try {
                return work.get();
            } catch (RuntimeException | LinkageError | StackOverflowError failure) {
                Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
                // A ConcurrentModificationException isn't logged. It means that another thread of an asynchronous
                // request is changing the value, and a later save will pick up that change.
                if (!(cause instanceof ConcurrentModificationException)) {
                    log(subject.getClass().getName(), cause);
                }
                return null;
            }
        }

        private void log(String type, Throwable cause) {
            // Log the message only for a NotSerializableException. Other messages may quote the session's content.
            String reason = cause instanceof NotSerializableException ? cause.toString() : cause.getClass().getName();
            if (LOGGED.add(type + reason)) {
                Tasks.say("cannot save changes to " + Tasks.withoutIds(Packing.describe(name)) + " (" + type + "): " + reason
                        + ". Redis keeps its previous value. Make sure that the session serializer can write and read all that it contains");
            }
        }
    }
}
