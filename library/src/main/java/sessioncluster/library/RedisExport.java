package sessioncluster.library;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.catalina.Container;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.Manager;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.Visitors.Travel;

/**
 * Runs in a JVM with Spring Session, and reads sessions from Redis for a JVM that keeps sessions in memory and may lack
 * a Redis client. That JVM either runs at the same time on this server, or replaces this JVM and gets the sessions in a
 * file.
 */
final class RedisExport {
    private static final String RESTORE = "put the exported sessions back into Redis";
    // Spring Security sets this attribute when maximumSessions logs a session out.
    private static final String EXPIRED = "org.springframework.session.security.SpringSessionBackedSessionInformation.EXPIRED";
    // The estimated heap that deserialized objects need per serialized byte.
    static final int HEAP_BYTES_PER_BYTE = 4;

    private final Slot slot;
    private final RedisSessions sessions;
    private final Manager manager;
    // A backup of the exported sessions. If the JVM that replaces this JVM fails, the kit rolls back, and `restore`
    // writes the backup to Redis. If the replacement succeeds, the kit deletes the file.
    private final Path undoFile;
    private volatile boolean isRestoring;

    RedisExport(Slot slot, RedisSessions sessions, Manager manager) {
        this.slot = slot;
        this.sessions = sessions;
        this.manager = manager;
        undoFile = slot.sharedFolder().resolve("exported-" + slot.ownId());
    }

    /** Restores the backup, if any, and registers the export at shutdown. Call this before the port opens. */
    void start() {
        isRestoring = Files.exists(undoFile);
        if (!Tasks.attempt(RESTORE, this::restore)) {
            Tasks.everySecond(RESTORE, this::restore);
        }
        // At this event, the last request has ended, and Spring has not yet closed its connection to Redis.
        Container.getService(manager.getContext()).findConnectors()[0].addLifecycleListener(event -> {
            if (Lifecycle.AFTER_STOP_EVENT.equals(event.getType())) {
                Tasks.attempt("export the sessions from Redis", this::saveIfOrdered);
            }
        });
    }

    /** Returns whether the backup has yet to be restored. Until then, a request could find its session missing. */
    boolean isRestoring() {
        return isRestoring;
    }

    /**
     * Serializes a session for MovingSession.read. Returns null if the session has ended, and throws an Obstacle if the
     * session can't move.
     */
    byte[] pack(String id) throws IOException {
        StandardSession session = find(id);
        return session == null ? null : MovingSession.pack(session, requireMovable(session));
    }

    private StandardSession find(String id) {
        MovingSession found = sessions.find(id);
        if (found != null && (slot.logins.isExpired(id) || Boolean.TRUE.equals(found.attributes.get(EXPIRED)))) {
            sessions.remove(id);
            return null;
        }
        return found == null ? null : found.toTomcat(manager);
    }

    private Packing requireMovable(StandardSession session) throws IOException {
        Packing packing = new Packing(slot, AppState.UNKNOWN, session, Packing.attributesOf(session), Packing.Limit.NONE);
        if (packing.obstacle().isPresent()) {
            throw packing.obstacle().get();
        }
        return packing;
    }

    private void saveIfOrdered() throws IOException {
        MoveOrder order = MoveOrder.read(slot);
        if (order == null || !order.phase.equals("save") || !order.slotId.equals(slot.ownId()) || Files.exists(undoFile)) {
            return;
        }
        String result;
        try {
            result = save();
        } catch (RuntimeException failure) {
            result = "stays " + MoveReceiver.reasonOf(failure) + "\n";
        }
        Report.replace(slot.savedForRedis().resolveSibling("SESSIONS.count"), result);
    }

    /** Moves the sessions from Redis into the file of saved sessions. Returns the lines for SESSIONS.count. */
    private String save() throws IOException {
        Map<String, Boolean> isTestById = MoveOrder.readSessionIds(slot);
        slot.prefixes.recentIds().forEach(id -> isTestById.putIfAbsent(id, false));
        List<StandardSession> real = new ArrayList<>();
        List<StandardSession> tests = new ArrayList<>();
        List<String> obstacles = new ArrayList<>();
        for (Map.Entry<String, Boolean> listed : isTestById.entrySet()) {
            StandardSession session = find(listed.getKey());
            if (session == null) {
                continue;
            }
            try {
                long bytes = requireMovable(session).parts.stream().mapToLong(part -> part.bytes.length).sum();
                slot.heap.requireBesidesReserve(bytes * HEAP_BYTES_PER_BYTE);
                (listed.getValue() ? tests : real).add(session);
            } catch (Obstacle obstacle) {
                if (!listed.getValue()) {
                    obstacles.add(obstacle.getMessage());
                }
            }
        }
        tests.forEach(test -> slot.visitors.addTest(test, Travel.ALWAYS));
        SavedSessions.write(undoFile, slot, real, tests);
        try (FileChannel written = FileChannel.open(undoFile)) {
            written.force(true);
        }
        Path unfinished = slot.savedForRedis().resolveSibling("SESSIONS.ser.new");
        Files.copy(undoFile, unfinished, StandardCopyOption.REPLACE_EXISTING);
        // Delete the sessions from Redis before the file gets the name under which the next JVM loads it. If a session
        // existed both in memory and in Redis, the copy in Redis could undo a logout.
        Stream.concat(real.stream(), tests.stream()).forEach(session -> sessions.remove(session.getIdInternal()));
        Files.move(unfinished, unfinished.resolveSibling("SESSIONS.ser"), StandardCopyOption.ATOMIC_MOVE);
        return "saved " + (real.size() + obstacles.size()) + "\n" + (obstacles.isEmpty() ? "" : "stays " + obstacles.get(0) + "\n");
    }

    private void restore() throws IOException {
        if (!isRestoring) {
            return;
        }
        List<StandardSession> exported = new ArrayList<>();
        try {
            exported.addAll(SavedSessions.read(undoFile, manager, slot, (test, skipped, travel) -> exported.add(test)));
        } catch (IOException unreadable) {
            // Give up on the file. A retry would fail too, and all requests get status 503 until the restore ends.
            Tasks.say("cannot " + RESTORE + ": " + unreadable.getMessage());
        }
        try {
            exported.stream().map(MovingSession::of).filter(each -> !each.hasExpired() && !sessions.has(each.id)).forEach(sessions::save);
        } catch (RuntimeException failure) {
            throw new IOException(MoveReceiver.reasonOf(failure));
        }
        Files.deleteIfExists(undoFile);
        isRestoring = false;
    }
}
