package sessioncluster.library;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.catalina.session.StandardSession;
import org.springframework.util.ReflectionUtils;

/**
 * A session in this JVM, and its state when it last agreed with its file. Apps change attributes without telling
 * Tomcat, so only their checksums show a change.
 */
final class Replica {

    interface Writer {
        void write(Snapshot content) throws IOException;
    }

    // Travels like an attribute.
    private static final String TIMEOUT = "session-cluster.timeout";
    private static final long UNSAVEABLE = -1;

    final StandardSession session;

    private long version;
    private Map<String, Long> stamps = Map.of();
    private Map<String, Long> checksums = Map.of();
    private Optional<String> problem = Optional.empty();

    Replica(StandardSession session) {
        this.session = session;
    }

    boolean hasVersion(long other) {
        return version == other;
    }

    boolean hasFile() {
        return !stamps.isEmpty();
    }

    boolean hasChanged() {
        return !checksumsOf(values()).equals(checksums);
    }

    /** Returns whether an attribute of the other JVM couldn't be brought here. */
    boolean isDamaged() {
        return !checksums.keySet().containsAll(stamps.keySet());
    }

    /** Returns why an attribute can't leave this JVM. */
    Optional<String> problem() {
        return problem;
    }

    /** Returns whether there was a change. Throws ConcurrentModificationException while a request makes another. */
    boolean saveChanges(Writer file) throws IOException {
        Map<String, Object> values = values();
        Map<String, Long> current = checksumsOf(values);
        if (current.equals(checksums)) {
            return false;
        }
        Snapshot next = new Snapshot(ThreadLocalRandom.current().nextLong(), session.getCreationTimeInternal());
        // Attributes that only the other JVM has stay listed, so that it keeps them.
        next.stamps.putAll(stamps);
        next.stamps.keySet().removeAll(checksums.keySet());
        current.forEach((name, checksum) -> {
            boolean isSame = checksum.equals(checksums.get(name));
            next.stamps.put(name, isSame ? stamps.getOrDefault(name, next.version) : next.version);
            if (checksum != UNSAVEABLE) {
                next.values.put(name, values.get(name));
            }
        });
        file.write(next);
        agreeWith(next, current);
        return true;
    }

    /** Takes the other JVM's changes, without telling the app's listeners. */
    void load(Snapshot stored) {
        Map<String, Long> current = hasFile() ? checksumsOf(values()) : Map.of();
        Set<String> names = new HashSet<>(stored.stamps.keySet());
        names.addAll(current.keySet());
        names.removeIf(name -> keepsOwn(name, current.get(name), stored));
        names.forEach(name -> set(name, stored.values.get(name)));
        session.activate();
        // Measured again, because a copy may serialize to other bytes than its original.
        Map<String, Object> loaded = values();
        loaded.keySet().retainAll(names);
        Map<String, Long> agreed = new HashMap<>(checksums);
        agreed.keySet().removeAll(names);
        agreed.putAll(checksumsOf(loaded));
        agreeWith(stored, agreed);
    }

    /** Tomcat has no setter that leaves the creation time alone. */
    void noteAccess(long time) {
        if (time > session.getThisAccessedTimeInternal()) {
            for (String name : new String[] {"thisAccessedTime", "lastAccessedTime"}) {
                Field field = ReflectionUtils.findField(StandardSession.class, name);
                ReflectionUtils.makeAccessible(field);
                ReflectionUtils.setField(field, session, time);
            }
        }
    }

    /** A change outside a turn stays, unless both JVMs have changed that attribute. A removal may be a logout. */
    private boolean keepsOwn(String name, Long checksum, Snapshot stored) {
        boolean hasChangedHere = !Objects.equals(checksum, checksums.get(name));
        if (!Objects.equals(stamps.get(name), stored.stamps.get(name))) {
            return hasChangedHere && checksum == null;
        }
        return hasChangedHere || !stored.values.containsKey(name);
    }

    private void agreeWith(Snapshot snapshot, Map<String, Long> agreed) {
        version = snapshot.version;
        stamps = snapshot.stamps;
        checksums = agreed;
    }

    private Map<String, Object> values() {
        Map<String, Object> values = Trial.attributesOf(session);
        values.put(TIMEOUT, session.getMaxInactiveInterval());
        return values;
    }

    private void set(String name, Object value) {
        if (TIMEOUT.equals(name)) {
            session.setMaxInactiveInterval((Integer) value);
        } else if (value == null) {
            session.removeAttribute(name, false);
        } else {
            session.setAttribute(name, value, false);
        }
    }

    private Map<String, Long> checksumsOf(Map<String, Object> values) {
        Map<String, Long> found = new HashMap<>();
        values.forEach((name, value) -> {
            if (TIMEOUT.equals(name)) {
                // Every session has it, and a trial would cost as much as that of a small attribute.
                found.put(name, Integer.toUnsignedLong((Integer) value));
                return;
            }
            Trial trial = new Trial();
            Trial.Result result = trial.of(value);
            if (result == Trial.Result.CHANGING) {
                throw new ConcurrentModificationException();
            } else if (result == Trial.Result.UNSAVEABLE) {
                problem = Optional.of(trial.problem());
            }
            found.put(name, result == Trial.Result.SAVEABLE ? trial.checksum() : UNSAVEABLE);
        });
        return found;
    }
}
