package sessioncluster.library;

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

/**
 * A session in this JVM, and its state when it last agreed with its file. Apps change attributes without telling
 * Tomcat, so only their checksums show a change.
 */
final class Replica {

    interface Writer {
        void write(Snapshot content) throws IOException;
    }

    final StandardSession session;
    // It has begun in the other JVM.
    final boolean isCopy;
    // It has begun or changed there.
    volatile boolean hasArrived;
    // Set by a look at all sessions: one session's own requests can't show it.
    volatile Optional<Obstacle> sharedObject = Optional.empty();

    private final Slot slot;
    private volatile long version;
    // Each by a part's names. The checksums are this JVM's own: a copy may serialize to other bytes than its original.
    private Map<List<String>, Long> stamps = Map.of();
    private Map<List<String>, Long> checksums = Map.of();
    private int timeout;
    private String writtenObstacle = "";

    Replica(Slot slot, StandardSession session, boolean isCopy) {
        this.slot = slot;
        this.session = session;
        this.isCopy = isCopy;
    }

    boolean hasVersion(long other) {
        return version == other;
    }

    boolean hasFile() {
        return version != 0;
    }

    /** The next write makes a new one. */
    void forgetFile() {
        version = 0;
    }

    /** Returns whether there was a change. */
    boolean saveChanges(Packing packing, String obstacle, Writer file) throws IOException {
        Map<List<String>, Long> current = checksumsOf(packing);
        if (hasFile() && current.equals(checksums) && timeout == session.getMaxInactiveInterval() && obstacle.equals(writtenObstacle)) {
            return false;
        }
        Snapshot next = new Snapshot(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE), session.getCreationTimeInternal(),
                session.getMaxInactiveInterval(), slot.visitors.isTest(session), obstacle);
        for (Part part : packing.parts) {
            boolean isSame = current.get(part.names).equals(checksums.get(part.names));
            next.parts.add(new Part(part.names, part.bytes, isSame ? stamps.get(part.names) : next.version));
        }
        file.write(next);
        agreeWith(next, current);
        return true;
    }

    /**
     * Replaces the attributes that the other JVM has changed, and no others. If that fails, the session is as it was.
     * With `salvages`, it goes on without the attributes that fail, and returns whether there were none.
     */
    boolean load(Snapshot stored, boolean salvages) throws IOException {
        ClassLoader classes = session.getManager().getContext().getLoader().getClassLoader();
        // Null removes an attribute.
        Map<String, Object> changes = new HashMap<>();
        stamps.keySet().forEach(names -> names.forEach(name -> changes.put(name, null)));
        Map<List<String>, Long> agreed = new HashMap<>();
        List<SessionOutput.Skipped> skipped = new ArrayList<>();
        boolean isComplete = stored.obstacle.isEmpty();
        slot.singletons.update();
        for (Part part : stored.parts) {
            if (Long.valueOf(part.stamp).equals(stamps.get(part.names))) {
                changes.keySet().removeAll(part.names);
                agreed.put(part.names, checksums.get(part.names));
            } else {
                isComplete &= attempt(salvages, () -> skipped.addAll(part.unpack(slot, classes, changes)));
            }
        }
        Map<String, Object> before = replace(changes, agreed);
        try {
            isComplete &= attempt(salvages, () -> SessionInput.requireRestored(skipped));
        } catch (Obstacle incomplete) {
            replace(before, new HashMap<>());
            throw incomplete;
        }
        session.setMaxInactiveInterval(stored.timeout);
        agreeWith(stored, agreed);
        hasArrived = true;
        return isComplete;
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

    private static boolean attempt(boolean salvages, OpenRequests.Work<IOException> step) throws IOException {
        try {
            step.run();
            return true;
        } catch (Obstacle obstacle) {
            if (!salvages) {
                throw obstacle;
            }
            Tasks.sayOnce("a session is damaged, because " + obstacle.getMessage());
            return false;
        }
    }

    /**
     * Sets attributes without telling the app's listeners, adds their checksums, and returns the previous values. The
     * objects that leave are passivated, and those that come are activated.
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
            measured.putAll(checksumsOf(new Packing(slot, AppState.UNKNOWN, session, loaded, Packing.Limit.NONE)));
        } catch (Packing.PostponedException changing) {
            // Without checksums, they count as changed.
        } finally {
            session.activate();
        }
        return before;
    }

    private void agreeWith(Snapshot snapshot, Map<List<String>, Long> agreed) {
        version = snapshot.version;
        timeout = snapshot.timeout;
        writtenObstacle = snapshot.obstacle;
        stamps = new HashMap<>();
        snapshot.parts.forEach(part -> stamps.put(part.names, part.stamp));
        checksums = agreed;
        checksums.keySet().retainAll(stamps.keySet());
    }

    private static Map<List<String>, Long> checksumsOf(Packing packing) {
        Map<List<String>, Long> found = new HashMap<>();
        packing.parts.forEach(part -> found.put(part.names, part.stamp));
        return found;
    }
}
