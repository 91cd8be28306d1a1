package sessioncluster.library.swap;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.AppState;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.memory.SavedSessions;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.memory.Visitors.Travel;
import sessioncluster.library.redis.IdPrefixes;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Exports sessions from Redis when the site switches to in-memory sessions. This class runs in the old JVM, which still
 * uses Spring Session, because the new JVM that receives the sessions may lack a Redis client.
 *
 * <p>If both JVMs run side by side on this server, `pack` supplies one session at a time. If the receiving JVM starts
 * only after this JVM has stopped, `save` writes the sessions to a file during the shutdown.
 */
final class RedisExport {
    private static final String RESTORE = "put the exported sessions back into Redis";
    // Spring Security sets this attribute when maximumSessions logs a session out.
    private static final String EXPIRED = "org.springframework.session.security.SpringSessionBackedSessionInformation.EXPIRED";
    // The estimated heap that deserialized objects need per serialized byte.
    static final int HEAP_BYTES_PER_BYTE = 4;

    private final Slot slot;
    private final RedisTransfers sessions;
    private final TomcatSessions tomcat;
    private final IdPrefixes prefixes;
    // A backup of the sessions that `save` has removed from Redis. The kit deletes the backup once the receiving JVM
    // has started successfully. If that JVM fails, the kit starts the old release again, and `restore` writes the
    // sessions back to Redis.
    private final Path undoFile;
    private volatile boolean isRestoring;

    RedisExport(Slot slot, RedisTransfers sessions, TomcatSessions tomcat, IdPrefixes prefixes) {
        this.slot = slot;
        this.sessions = sessions;
        this.tomcat = tomcat;
        this.prefixes = prefixes;
        undoFile = slot.sharedFolder().resolve("exported-" + slot.ownId());
    }

    /** Restores the backup, if any, and registers the export at shutdown. Call this before the port opens. */
    void start() {
        isRestoring = Files.exists(undoFile);
        if (!Tasks.attempt(RESTORE, this::restore)) {
            Tasks.everySecond(RESTORE, this::restore);
        }
        // Export right after Tomcat's connector has stopped. By then the last request has ended, but Spring's
        // connection to Redis is still open.
        tomcat.connectors()[0].addLifecycleListener(event -> {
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
        if (found != null && (tomcat.logins.isExpired(id) || Boolean.TRUE.equals(found.attributes.get(EXPIRED)))) {
            sessions.remove(id);
            return null;
        }
        return found == null ? null : found.toTomcat(tomcat);
    }

    private Packing requireMovable(StandardSession session) throws IOException {
        Packing packing = new Packing(tomcat.copying, AppState.UNKNOWN, session, Packing.attributesOf(session), Packing.Limit.NONE);
        if (packing.obstacle().isPresent()) {
            throw packing.obstacle().get();
        }
        return packing;
    }

    private void saveIfOrdered() throws IOException {
        MoveOrder order = MoveOrder.readOwn(slot);
        if (order == null || !order.phase.equals("save") || Files.exists(undoFile)) {
            return;
        }
        String result;
        try {
            result = save(order);
        } catch (RuntimeException failure) {
            result = Answer.redisFailure(failure).asLines("stays");
        }
        TextFiles.replace(slot.savedForRedis().resolveSibling("SESSIONS.count"), result);
    }

    /** Moves the sessions from Redis into the file SESSIONS.ser. Returns a report of the result for the kit. */
    private String save(MoveOrder order) throws IOException {
        Map<String, Boolean> isTestById = order.readSessionIds();
        prefixes.recentIds().forEach(id -> isTestById.putIfAbsent(id, false));
        List<StandardSession> real = new ArrayList<>();
        List<StandardSession> tests = new ArrayList<>();
        List<Answer> obstacles = new ArrayList<>();
        for (Map.Entry<String, Boolean> listed : isTestById.entrySet()) {
            StandardSession session = find(listed.getKey());
            if (session == null) {
                continue;
            }
            try {
                long bytes = requireMovable(session).parts.stream().mapToLong(part -> part.bytes.length).sum();
                tomcat.copying.heap.requireBesidesReserve(bytes * HEAP_BYTES_PER_BYTE);
                (listed.getValue() ? tests : real).add(session);
            } catch (Obstacle obstacle) {
                if (!listed.getValue()) {
                    obstacles.add(Answer.obstacle(obstacle));
                }
            }
        }
        tests.forEach(test -> tomcat.visitors.addTest(test, Travel.ALWAYS));
        SavedSessions.write(undoFile, tomcat, real, tests);
        try (FileChannel written = FileChannel.open(undoFile)) {
            written.force(true);
        }
        Path unfinished = slot.savedForRedis().resolveSibling("SESSIONS.ser.new");
        Files.copy(undoFile, unfinished, StandardCopyOption.REPLACE_EXISTING);
        // Delete the sessions from Redis first, and only then rename the file to SESSIONS.ser, which the next JVM
        // loads. In the opposite order, a crash could leave a session both in memory and in Redis. A logout would then
        // end only the copy in memory, and the copy in Redis could later log the visitor back in.
        Stream.concat(real.stream(), tests.stream()).forEach(session -> sessions.remove(session.getIdInternal()));
        Files.move(unfinished, unfinished.resolveSibling("SESSIONS.ser"), StandardCopyOption.ATOMIC_MOVE);
        return "saved " + (real.size() + obstacles.size()) + "\n" + (obstacles.isEmpty() ? "" : obstacles.get(0).asLines("stays"));
    }

    private void restore() throws IOException {
        if (!isRestoring) {
            return;
        }
        List<StandardSession> exported = new ArrayList<>();
        try {
            exported.addAll(SavedSessions.read(undoFile, tomcat, (test, skipped, travel) -> exported.add(test)));
        } catch (IOException unreadable) {
            // Skip an unreadable backup instead of retrying. All requests get status 503 until the restore ends, so
            // endless retries would keep the app unavailable.
            Tasks.say("cannot " + RESTORE + ": " + unreadable.getMessage());
        }
        try {
            exported.stream().map(MovingSession::of).filter(each -> !each.hasExpired() && !sessions.has(each.id)).forEach(sessions::save);
        } catch (RuntimeException failure) {
            throw new IOException(Answer.redisFailure(failure).text);
        }
        Files.deleteIfExists(undoFile);
        isRestoring = false;
    }
}
