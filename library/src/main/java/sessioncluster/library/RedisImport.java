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
 * In a JVM with sessions in memory: takes sessions out of Redis through the other slot, which has Spring Session. nginx sends
 * their requests here, and Swap forwards them until the session has moved. So this JVM knows when a session is idle.
 *
 * <p>A session joins Tomcat only after Redis has confirmed its deletion. Otherwise the copy there could undo a logout.
 */
final class RedisImport {
    // A session's new requests wait this long for its open ones, so that a visitor who never pauses moves too.
    private static final Duration FOR_OPEN_REQUESTS = Duration.ofMillis(100);
    private static final Duration PAUSE = Duration.ofMillis(1);
    // Until the next attempt after an obstacle or a failure.
    private static final Duration RETRY = Duration.ofSeconds(30);
    private static final String BUSY = "busy";

    private final Manager manager;
    private final Slot slot;
    private final OtherSlot exporter;
    private final Set<Visit> visits = ConcurrentHashMap.newKeySet();
    // A Redis that crashes may forget its last deletions. These IDs never count as being in Redis.
    private final Set<String> taken = ConcurrentHashMap.newKeySet();
    // The ID of the session whose requests are waiting for its move.
    private volatile String reserved = "";
    // The session whose deletion Redis has not confirmed. This may be its only copy.
    private volatile MovingSession inDoubt;
    // The IDs that have yet to move, each with whether it is a test visitor's.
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

    /** Call this before the sessions are saved at shutdown. */
    synchronized void stop() {
        hasStopped = true;
    }

    /** Waits while the request's session is moving, and keeps it from moving until the visit ends. */
    Visit begin(Request request) {
        Visit visit = new Visit(request);
        // A request joins `visits` before it reads `reserved`, and takeIfIdle does the reverse, so one of the two always waits.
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

    /** Call this when an imported session moves back into Redis, so that its key there no longer counts as a stale copy. */
    void forget(String id) {
        taken.remove(id);
    }

    /** Without an order, no slot is left that could confirm a deletion. */
    void endMove() {
        inDoubt = null;
        taken.clear();
    }

    /** Call this repeatedly in every phase, because an unconfirmed deletion must be repeated even after the phase `take`. */
    void follow(MoveOrder order, boolean isNewAttempt) throws IOException {
        settleDoubt(order);
        if (!order.phase.equals("take")) {
            return;
        }
        if (isNewAttempt) {
            pending = MoveOrder.readSessionIds(slot);
            // These requests may still create a session that the list lacks.
            visitsBeforeList = new HashSet<>(visits);
            moved = 0;
            retryAt = System.nanoTime();
        }
        if (System.nanoTime() - retryAt >= 0) {
            String reason = takePending(order);
            retryAt = System.nanoTime() + (reason.isEmpty() ? 0 : RETRY.toNanos());
            visitsBeforeList.removeIf(visit -> !visits.contains(visit) || visit.isEventStream());
            order.answer(slot, moved, Math.max(pending.size(), visitsBeforeList.size()), reason);
        }
    }

    /** Returns why some sessions can't move, or "". */
    private String takePending(MoveOrder order) throws IOException {
        if (inDoubt != null) {
            return MoveReceiver.REDIS_FAILS + "has just failed. Deploy again";
        }
        slot.singletons.update();
        String obstacle = "";
        for (String id : List.copyOf(pending.keySet())) {
            if (!order.isStillGiven(slot)) {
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
            long deadline = System.nanoTime() + FOR_OPEN_REQUESTS.toNanos();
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

    private synchronized void settleDoubt(MoveOrder order) {
        // Here NO is a success too, because the first attempt may have deleted the key.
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

        /** A stream of server-sent events never ends, so the move doesn't wait for it. */
        private boolean isEventStream() {
            return request.getNote(Forwarding.EVENT_STREAM_NOTE) != null;
        }
    }
}
