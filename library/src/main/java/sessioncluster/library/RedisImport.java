package sessioncluster.library;

import static sessioncluster.library.MoveReceiver.DONE;
import static sessioncluster.library.MoveReceiver.NO;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.catalina.Manager;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.MoveReceiver.Question;
import sessioncluster.library.Visitors.Travel;

/**
 * Moves sessions from Redis into this JVM's memory. It fetches them from the other slot, the server's JVM with Spring
 * Session. nginx already sends the sessions' requests to this JVM, which forwards them to the other slot until the
 * session has moved (see Swap). This JVM therefore sees every request, and can move a session while it is idle.
 *
 * <p>A session is added to Tomcat only after Redis has confirmed its deletion. Otherwise the copy in Redis could undo a
 * logout.
 */
final class RedisImport {
    // How long a session's new requests are blocked so that its open requests can finish. Without this pause, a
    // constantly busy session would never move.
    private static final Duration OPEN_REQUESTS_TIMEOUT = Duration.ofMillis(100);
    private static final Duration PAUSE = Duration.ofMillis(1);
    // The delay before the next attempt after an obstacle or a failure.
    private static final Duration RETRY_DELAY = Duration.ofSeconds(30);
    private static final String BUSY = "busy";

    private final Manager manager;
    private final Slot slot;
    private final OtherSlot exporter;
    private final Set<Visit> visits = ConcurrentHashMap.newKeySet();
    // The IDs of the imported sessions. If Redis crashes and loses its last deletions, their keys reappear. This set
    // keeps such stale copies from being served or imported again.
    private final Set<String> taken = ConcurrentHashMap.newKeySet();
    // The ID of the session whose requests are waiting for its move.
    private volatile String reserved = "";
    // The session whose deletion Redis has not confirmed, or null. This object may be the session's only copy.
    private volatile MovingSession inDoubt;
    // The IDs that have yet to move, each mapped to true if it is a test session.
    private Map<String, Boolean> pending = new HashMap<>();
    private Set<Visit> visitsBeforeList = new HashSet<>();
    private boolean hasStopped;
    private long moved;
    private long retryAt;

    RedisImport(Manager manager, Slot slot, OtherSlot exporter) {
        this.manager = manager;
        this.slot = slot;
        this.exporter = exporter;
    }

    /** Stops the import. Call this before the sessions are saved at shutdown. */
    synchronized void stop() {
        hasStopped = true;
    }

    /**
     * Waits while the request's session is moving. The session then can't move until the caller ends the returned
     * Visit.
     */
    Visit begin(Request request) {
        Visit visit = new Visit(request);
        // A request joins `visits` before it reads `reserved`, and takeIfIdle does the reverse, so one of the two
        // always waits.
        visits.add(visit);
        while (visit.ids.contains(reserved)) {
            visits.remove(visit);
            LockSupport.parkNanos(PAUSE.toNanos());
            visits.add(visit);
        }
        return visit;
    }

    boolean isInDoubt(Request request) {
        MovingSession doubtful = inDoubt;
        return doubtful != null && SessionIds.all(request).contains(doubtful.id);
    }

    boolean hasTaken(Request request) {
        return SessionIds.all(request).stream().anyMatch(taken::contains);
    }

    /** Forgets an imported session that has moved back into Redis, so that its key no longer counts as stale. */
    void forget(String id) {
        taken.remove(id);
    }

    /**
     * Resets the import. Called once the kit has ended the move by removing its MoveOrder, because the other slot can
     * then no longer confirm a deletion.
     */
    void endMove() {
        inDoubt = null;
        taken.clear();
    }

    /**
     * Imports the sessions that the kit has listed, if the kit's MoveOrder names the phase `take`. Call this repeatedly
     * in the other phases too, so that an unconfirmed deletion is still retried.
     */
    void follow(MoveOrder order, boolean isNewAttempt) throws IOException {
        retryUnconfirmedDeletion(order);
        if (!order.phase.equals("take")) {
            return;
        }
        if (isNewAttempt) {
            pending = MoveOrder.readSessionIds(slot);
            // Requests that are open now may still create a session that the kit's list lacks. So the move is reported
            // as unfinished until these requests have ended.
            visitsBeforeList = new HashSet<>(visits);
            moved = 0;
            retryAt = System.nanoTime();
        }
        if (System.nanoTime() - retryAt >= 0) {
            String reason = takePending(order);
            retryAt = System.nanoTime() + (reason.isEmpty() ? 0 : RETRY_DELAY.toNanos());
            visitsBeforeList.removeIf(visit -> !visits.contains(visit) || visit.isEventStream());
            order.answer(slot, moved, Math.max(pending.size(), visitsBeforeList.size()), reason);
        }
    }

    /** Imports the pending sessions that are idle. Returns why some sessions can't move, or "". */
    private String takePending(MoveOrder order) throws IOException {
        if (inDoubt != null) {
            return MoveReceiver.REDIS_FAILS + "has just failed. Deploy again";
        }
        slot.singletons.update();
        String obstacle = "";
        for (String id : List.copyOf(pending.keySet())) {
            if (!order.isStillCurrent(slot)) {
                return MoveOrder.WITHDRAWN;
            }
            String answer = takeIfIdle(order, id);
            if (OtherSlot.isFailure(answer)) {
                return answer;
            }
            if (answer.equals(DONE) || answer.equals(NO)) {
                pending.remove(id);
            } else if (!answer.equals(BUSY)) {
                obstacle = answer;
            }
        }
        return obstacle;
    }

    private String takeIfIdle(MoveOrder order, String id) throws IOException {
        reserved = id;
        try {
            long deadline = System.nanoTime() + OPEN_REQUESTS_TIMEOUT.toNanos();
            while (visits.stream().anyMatch(visit -> visit.ids.contains(id) && !visit.isEventStream())) {
                if (System.nanoTime() - deadline >= 0) {
                    return BUSY;
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
            return take(order, id);
        } catch (Obstacle obstacle) {
            return obstacle.getMessage();
        } finally {
            reserved = "";
        }
    }

    private synchronized String take(MoveOrder order, String id) throws IOException {
        if (hasStopped) {
            return BUSY;
        }
        if (taken.contains(id) || manager.findSession(id) != null) {
            return release(order, id);
        }
        OtherSlot.Reply exported = exporter.export(order, id);
        if (!exported.answer.equals(DONE)) {
            return exported.answer;
        }
        slot.heap.requireBesidesReserve((long) exported.body.length * RedisExport.HEAP_BYTES_PER_BYTE);
        MovingSession session = MovingSession.read(new ByteArrayInputStream(exported.body), slot, manager.getContext().getLoader().getClassLoader());
        // The answer is NO if the session has ended since its export.
        String answer = release(order, id);
        if (answer.equals(DONE)) {
            add(session);
        } else if (OtherSlot.isFailure(answer)) {
            inDoubt = session;
        }
        return answer;
    }

    private synchronized void retryUnconfirmedDeletion(MoveOrder order) {
        // The reply NO (no such key) is a success too, because the first attempt may have deleted the key.
        if (inDoubt != null && !hasStopped && !OtherSlot.isFailure(release(order, inDoubt.id))) {
            add(inDoubt);
            inDoubt = null;
        }
    }

    private String release(MoveOrder order, String id) {
        return exporter.ask(order, Question.RELEASE, id.getBytes(StandardCharsets.UTF_8));
    }

    private void add(MovingSession moving) {
        StandardSession session = moving.toTomcat(manager);
        if (pending.getOrDefault(moving.id, false)) {
            slot.visitors.addTest(session, Travel.ALWAYS);
        } else {
            moved++;
        }
        session.activate();
        manager.add(session);
        taken.add(moving.id);
        slot.logins.register(session);
    }

    /** A request that may be forwarded to the other slot. */
    final class Visit {
        private final Request request;
        private final Set<String> ids;

        private Visit(Request request) {
            this.request = request;
            ids = SessionIds.all(request);
        }

        void end() {
            visits.remove(this);
        }

        /**
         * Returns whether the response is an event stream. Such a stream never ends, so the move doesn't wait for it.
         */
        private boolean isEventStream() {
            return request.getNote(Forwarding.EVENT_STREAM_NOTE) != null;
        }
    }
}
