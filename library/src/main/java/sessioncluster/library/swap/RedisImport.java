package sessioncluster.library.swap;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.memory.Visitors.Travel;
import sessioncluster.library.requests.Forwarding;

/**
 * Moves sessions from Redis into this JVM's memory. The other slot uses Spring Session. It reads and deletes the
 * sessions in Redis on behalf of this JVM.
 *
 * <p>During the move, nginx already routes the visitors to this JVM. If a visitor's session is still in Redis, this JVM
 * forwards the request to the other slot (see Swap). This JVM therefore sees every request, and can move a session
 * while no request is using it.
 *
 * <p>A session is added to Tomcat only after Redis has confirmed its deletion. If the session existed in both places, a
 * logout would end only Tomcat's copy. The copy in Redis would then log the visitor back in.
 */
final class RedisImport {
    // How long a move waits for a session's open requests to finish. New requests for the session are blocked
    // meanwhile, so that even a constantly busy session can become idle.
    private static final Duration OPEN_REQUESTS_TIMEOUT = Duration.ofMillis(100);
    private static final Duration PAUSE = Duration.ofMillis(1);
    // The delay before the next attempt if a session can't be imported, or if Redis or the other slot has failed.
    private static final Duration RETRY_DELAY = Duration.ofSeconds(30);

    private final TomcatSessions tomcat;
    private final ReceiverClient exporter;
    private final Set<Visit> visits = ConcurrentHashMap.newKeySet();
    // The IDs of the imported sessions. If Redis crashes and loses its latest deletions, stale copies of these sessions
    // reappear in Redis. This set keeps the stale copies from being served or imported.
    private final Set<String> taken = ConcurrentHashMap.newKeySet();
    // The ID of the session that is being moved, or "". New requests for that session must wait.
    private volatile String reserved = "";
    // The session whose deletion Redis has not confirmed, or null if there is none. Redis may have carried out the
    // deletion, so this object may be the only remaining copy of the session.
    private volatile MovingSession inDoubt;
    // The IDs that have yet to move, each mapped to true if it is a test session.
    private Map<String, Boolean> pending = new HashMap<>();
    private Set<Visit> visitsBeforeList = new HashSet<>();
    private boolean hasStopped;
    private long moved;
    private long retryAt;

    RedisImport(TomcatSessions tomcat, ReceiverClient exporter) {
        this.tomcat = tomcat;
        this.exporter = exporter;
    }

    /** Stops the import. Call this before the sessions are saved at shutdown. */
    synchronized void stop() {
        hasStopped = true;
    }

    /**
     * Registers an open request. If the request's session is being moved, this method first waits for that move. No
     * move of the session can then start until the caller calls `Visit.end`.
     */
    Visit begin(Request request) {
        Visit visit = new Visit(request);
        // Register the request in `visits` first, and only then read `reserved`. `takeIfIdle` sets `reserved` first,
        // and only then reads `visits`. If a request and a move start at the same time, at least one of the two threads
        // therefore sees the other and waits.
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

    /**
     * Removes an ID from the set of imported sessions. Call this when the session has moved back into Redis. Otherwise,
     * this JVM would mistake the session in Redis for a stale copy left over from the import.
     */
    void forget(String id) {
        taken.remove(id);
    }

    /** Resets the import after the kit has ended the move. */
    void endMove() {
        // Discard the session whose deletion from Redis is still unconfirmed. Retrying the deletion would need the
        // other slot's port and secret, which the kit provides only during a move.
        inDoubt = null;
        taken.clear();
    }

    /**
     * Carries out the kit's order. In the phase `take`, this method imports the sessions that the kit has listed, and
     * reports the progress to the kit.
     *
     * <p>Call this method repeatedly in every phase, because it also retries a deletion that Redis has not confirmed.
     */
    void follow(MoveOrder order, boolean isNewAttempt) throws IOException {
        retryUnconfirmedDeletion(order);
        if (!order.phase.equals("take")) {
            return;
        }
        if (isNewAttempt) {
            pending = order.readSessionIds();
            // The kit's list of sessions may be incomplete, because a request that is open now may still create a
            // session in Redis. Remember the open requests, and report the move as unfinished until they have ended.
            visitsBeforeList = new HashSet<>(visits);
            moved = 0;
            retryAt = System.nanoTime();
        }
        if (System.nanoTime() - retryAt >= 0) {
            Answer outcome = takePending(order);
            retryAt = System.nanoTime() + (outcome.isDone() ? 0 : RETRY_DELAY.toNanos());
            visitsBeforeList.removeIf(visit -> !visits.contains(visit) || visit.isEventStream());
            order.answer(moved, Math.max(pending.size(), visitsBeforeList.size()), outcome);
        }
    }

    /** Imports the pending sessions that are idle. Returns why some sessions can't move, or DONE. */
    private Answer takePending(MoveOrder order) throws IOException {
        if (inDoubt != null) {
            return Answer.IN_DOUBT;
        }
        tomcat.copying.singletons.update();
        Answer obstacle = Answer.DONE;
        for (String id : List.copyOf(pending.keySet())) {
            if (!order.isStillCurrent()) {
                return Answer.WITHDRAWN;
            }
            Answer answer = takeIfIdle(order, id);
            if (answer.isFailure()) {
                return answer;
            }
            if (answer.isDone() || answer.kind == Answer.Kind.NO) {
                pending.remove(id);
            } else if (answer.kind != Answer.Kind.BUSY) {
                obstacle = answer;
            }
        }
        return obstacle;
    }

    private Answer takeIfIdle(MoveOrder order, String id) throws IOException {
        reserved = id;
        try {
            long deadline = System.nanoTime() + OPEN_REQUESTS_TIMEOUT.toNanos();
            while (visits.stream().anyMatch(visit -> visit.ids.contains(id) && !visit.isEventStream())) {
                if (System.nanoTime() - deadline >= 0) {
                    return Answer.BUSY;
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
            return take(order, id);
        } catch (Obstacle obstacle) {
            return Answer.obstacle(obstacle);
        } finally {
            reserved = "";
        }
    }

    private synchronized Answer take(MoveOrder order, String id) throws IOException {
        if (hasStopped) {
            return Answer.BUSY;
        }
        if (taken.contains(id) || tomcat.find(id) != null) {
            return exporter.askAbout(order, Question.RELEASE, id);
        }
        Answer exported = exporter.askAbout(order, Question.EXPORT, id);
        if (!exported.isDone()) {
            return exported;
        }
        tomcat.copying.heap.requireBesidesReserve((long) exported.body.length * RedisExport.HEAP_BYTES_PER_BYTE);
        MovingSession session = MovingSession.read(new ByteArrayInputStream(exported.body), tomcat);
        // Delete the session from Redis. The reply is NO if the session has ended since it was exported above.
        Answer answer = exporter.askAbout(order, Question.RELEASE, id);
        if (answer.isDone()) {
            add(session);
        } else if (answer.isFailure()) {
            inDoubt = session;
        }
        return answer;
    }

    private synchronized void retryUnconfirmedDeletion(MoveOrder order) {
        // The reply NO (no such key) is a success too, because the first attempt may have deleted the key.
        if (inDoubt != null && !hasStopped && !exporter.askAbout(order, Question.RELEASE, inDoubt.id).isFailure()) {
            add(inDoubt);
            inDoubt = null;
        }
    }

    private void add(MovingSession moving) {
        StandardSession session = moving.toTomcat(tomcat);
        if (pending.getOrDefault(moving.id, false)) {
            tomcat.visitors.addTest(session, Travel.ALWAYS);
        } else {
            moved++;
        }
        session.activate();
        tomcat.manager.add(session);
        taken.add(moving.id);
        tomcat.logins.register(session);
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
