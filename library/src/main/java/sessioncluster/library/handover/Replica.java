package sessioncluster.library.handover;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.catalina.session.StandardSession;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.copying.AppState;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.PackedAttributes;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.copying.SessionInput;
import sessioncluster.library.copying.SessionOutput;
import sessioncluster.library.copying.Snapshot;
import sessioncluster.library.memory.TomcatSessions;

/**
 * This JVM's instance of a session that two JVMs share through a file. A replica remembers the session's state at the
 * last read or write of that file, in order to detect changes. Changes are detected by checksum, because apps modify
 * attributes without calling setAttribute.
 */
final class Replica {

    interface Writer {
        void write(Snapshot content) throws IOException;
    }

    final StandardSession session;
    // Whether the session was created in the other JVM.
    final boolean isCopy;
    // Whether this JVM has loaded the session, or a change to it, from the other JVM.
    volatile boolean hasArrived;
    // The problem to report if this session shares a mutable object with another session; otherwise empty.
    // `HandoverPhases.writeAll` sets this field, because detecting a shared object requires comparing all sessions.
    volatile Optional<Obstacle> sharedObject = Optional.empty();

    private final TomcatSessions tomcat;
    private volatile long version;
    // The next two maps describe the session at the last read or write of the file. Each map has one entry per part of
    // the session, keyed by the attribute names.
    //
    // `stamps` holds each part's version number. A different number in the file means that the other JVM has changed
    // the part.
    //
    // `checksums` holds each part's checksum in this JVM. A different checksum at the next save means that this JVM has
    // changed the part. Checksums can't be compared between JVMs, because an unchanged copy may serialize to different
    // bytes than the original.
    private Map<List<String>, Long> stamps = Map.of();
    private Map<List<String>, Long> checksums = Map.of();
    private int timeout;
    private String writtenObstacle = "";

    Replica(TomcatSessions tomcat, StandardSession session, boolean isCopy) {
        this.tomcat = tomcat;
        this.session = session;
        this.isCopy = isCopy;
    }

    boolean hasVersion(long other) {
        return version == other;
    }

    boolean hasFile() {
        return version != 0;
    }

    /** Marks the session as having no file, so that the next save writes the file even if nothing has changed. */
    void forgetFile() {
        version = 0;
    }

    /** Writes the session's file if the session has changed, and returns whether it wrote the file. */
    boolean saveChanges(Packing packing, String obstacle, Writer file) throws IOException {
        Map<List<String>, Long> current = stampsOf(packing.parts);
        if (hasFile() && current.equals(checksums) && timeout == session.getMaxInactiveInterval() && obstacle.equals(writtenObstacle)) {
            return false;
        }
        Snapshot next = new Snapshot(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), session.getCreationTimeInternal(),
                session.getMaxInactiveInterval(), tomcat.visitors.isTest(session), obstacle);
        for (PackedAttributes part : packing.parts) {
            boolean isSame = current.get(part.names).equals(checksums.get(part.names));
            next.parts.add(new PackedAttributes(part.names, part.bytes, isSame ? stamps.get(part.names) : next.version));
        }
        file.write(next);
        markInSyncWith(next, current);
        return true;
    }

    /** Loads the attributes that the other JVM has changed. If one fails to load, throws and leaves the session unchanged. */
    void load(Snapshot stored) throws IOException {
        // The new attribute values. A null value removes the attribute.
        Map<String, Object> changes = new HashMap<>();
        stamps.keySet().forEach(names -> names.forEach(name -> changes.put(name, null)));
        Map<List<String>, Long> syncedChecksums = new HashMap<>();
        List<SessionOutput.Skipped> skipped = new ArrayList<>();
        tomcat.copying.singletons.update();
        for (PackedAttributes part : stored.parts) {
            if (Long.valueOf(part.stamp).equals(stamps.get(part.names))) {
                changes.keySet().removeAll(part.names);
                syncedChecksums.put(part.names, checksums.get(part.names));
            } else {
                skipped.addAll(part.unpack(tomcat.copying, tomcat.classLoader(), changes));
            }
        }
        Map<String, Object> before = replace(changes, syncedChecksums);
        try {
            SessionInput.requireRestored(skipped);
        } catch (Obstacle incomplete) {
            replace(before, new HashMap<>());
            throw incomplete;
        }
        session.setMaxInactiveInterval(stored.timeout);
        markInSyncWith(stored, syncedChecksums);
        hasArrived = true;
    }

    /**
     * Advances the session's last access time to `time`. The fields are set by reflection, because the only Tomcat
     * method that sets the access time to a given value also changes the creation time.
     */
    void noteAccess(long time) {
        if (time > session.getThisAccessedTimeInternal()) {
            accessTimeFields().forEach(field -> ReflectionUtils.setField(field, session, time));
        }
    }

    static List<Field> accessTimeFields() {
        List<Field> fields = List.of(ReflectionUtils.findField(StandardSession.class, "thisAccessedTime"),
                ReflectionUtils.findField(StandardSession.class, "lastAccessedTime"));
        fields.forEach(ReflectionUtils::makeAccessible);
        return fields;
    }

    /**
     * Sets attributes without notifying attribute listeners, adds their checksums to `measured`, and returns the
     * previous values. The old values are passivated, and the new values are activated.
     */
    private Map<String, Object> replace(Map<String, Object> changes, Map<List<String>, Long> measured) {
        Map<String, Object> before = new HashMap<>();
        session.passivate();
        try {
            changes.forEach((name, value) -> {
                before.put(name, session.getAttribute(name));
                if (value == null) {
                    session.removeAttribute(name, false);
                } else {
                    session.setAttribute(name, value, false);
                }
            });
            Map<String, Object> loaded = Packing.attributesOf(session);
            loaded.keySet().retainAll(changes.keySet());
            measured.putAll(stampsOf(new Packing(tomcat.copying, AppState.UNKNOWN, session, loaded, Packing.Limit.NONE).parts));
        } catch (Packing.PostponedException changing) {
            // The attributes get no checksums, so the next save treats them as changed.
        } finally {
            session.activate();
        }
        return before;
    }

    private void markInSyncWith(Snapshot snapshot, Map<List<String>, Long> syncedChecksums) {
        version = snapshot.version;
        timeout = snapshot.timeout;
        writtenObstacle = snapshot.obstacle;
        stamps = stampsOf(snapshot.parts);
        checksums = syncedChecksums;
        checksums.keySet().retainAll(stamps.keySet());
    }

    private static Map<List<String>, Long> stampsOf(List<PackedAttributes> parts) {
        Map<List<String>, Long> found = new HashMap<>();
        parts.forEach(part -> found.put(part.names, part.stamp));
        return found;
    }
}
