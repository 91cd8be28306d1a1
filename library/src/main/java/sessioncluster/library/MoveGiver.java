package sessioncluster.library;

import static sessioncluster.library.MoveReceiver.DONE;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.catalina.Session;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.MoveReceiver.Question;
import sessioncluster.library.Visitors.Travel;

/**
 * In a JVM with sessions in memory: gives them to the other slot, which saves them in Redis. They leave one by one, each
 * while it has no open request, and from then on its requests go to the other slot.
 *
 * <p>A session is served from memory or from Redis, never from both: otherwise one copy could undo a logout in the other.
 */
final class MoveGiver {
    private static final int SAMPLE = 200;
    // A session's requests wait for its move. After this time, they get status 503.
    private static final Duration RESERVATION = OtherSlot.PATIENCE.multipliedBy(2);
    // Until it tries again with sessions that have had an obstacle.
    private static final Duration RETRY = Duration.ofSeconds(30);
    // Anybody can make test sessions, so they may delay the answer to the kit only this long.
    private static final Duration FOR_TESTS = Duration.ofSeconds(3);
    private final StandardManager manager;
    private final Slot slot;
    private final OtherSlot receiver;
    private final Consumer<String> whenMoved;
    // Redis may have a copy of this session: it is being saved, or that has failed.
    private volatile StandardSession inDoubt;
    private boolean hasStopped;
    private long moved;
    private long retryAt;

    MoveGiver(StandardManager manager, Slot slot, OtherSlot receiver, Consumer<String> whenMoved) {
        this.manager = manager;
        this.slot = slot;
        this.receiver = receiver;
        this.whenMoved = whenMoved;
    }

    /** Before the sessions are saved, so that none is both in that file and in Redis. */
    synchronized void stop() {
        hasStopped = true;
        if (inDoubt != null) {
            manager.remove(inDoubt);
        }
    }

    /** Returns the session whose save Redis has not confirmed, and which may therefore exist twice; null if there is none. */
    Session sessionInDoubt() {
        return inDoubt;
    }

    /** Without an order, no slot of this server is left that could delete the copy. */
    void endMove() {
        inDoubt = null;
    }

    /** Call this repeatedly in every phase, because an unconfirmed save must be undone even after the phase `move`. */
    void follow(MoveOrder current, boolean isNew) throws IOException {
        if (isNew) {
            moved = 0;
            retryAt = System.nanoTime();
        }
        settleDoubt(current);
        if (current.phase.equals("try") && isNew) {
            String reason = offerAll(current, Question.TRY);
            if (reason.isEmpty()) {
                moveTests(current, session -> slot.visitors.travelOf(session) == Travel.FIRST);
            }
            current.answer(slot, 0, 0, reason);
        } else if (current.phase.equals("move") && System.nanoTime() - retryAt >= 0) {
            String reason = offerAll(current, Question.SAVE);
            if (!OtherSlot.isFailure(reason)) {
                moveTests(current, slot.visitors::isKept);
            }
            retryAt = System.nanoTime() + (reason.isEmpty() ? 0 : RETRY.toNanos());
            current.answer(slot, moved, realSessions().size(), reason);
        }
    }

    private void settleDoubt(MoveOrder current) {
        if (inDoubt != null
                && receiver.ask(current, Question.DELETE, inDoubt.getIdInternal().getBytes(StandardCharsets.UTF_8)).equals(DONE)) {
            inDoubt = null;
        }
    }

    /** Offers each session that has no open request; returns why some can't move, or "". */
    private String offerAll(MoveOrder current, Question question) throws IOException {
        List<StandardSession> sessions = realSessions();
        if (sessions.isEmpty()) {
            return "";
        }
        // If Redis is down, no session should come into doubt.
        String answer = receiver.ask(current, Question.PING, new byte[0]);
        if (!answer.equals(DONE) || inDoubt != null) {
            return answer.equals(DONE) ? MoveReceiver.REDIS_FAILS + "has just failed. Deploy again" : answer;
        }
        AppState appState = AppState.of(slot);
        String obstacle = "";
        int count = question == Question.TRY ? Math.min(sessions.size(), SAMPLE) : sessions.size();
        for (StandardSession session : sessions.subList(0, count)) {
            if (!current.isStillGiven(slot)) {
                return MoveOrder.WITHDRAWN;
            }
            answer = offerIfIdle(current, question, session, appState);
            if (OtherSlot.isFailure(answer)) {
                return answer;
            }
            if (!answer.equals(DONE)) {
                obstacle = answer;
            }
        }
        return obstacle;
    }

    /** Saves kept test sessions like real ones, but reports nothing about them. */
    private void moveTests(MoveOrder current, Predicate<Session> isDue) throws IOException {
        Deque<StandardSession> waiting = new ArrayDeque<>(sessionsThat(isDue));
        if (waiting.isEmpty() || inDoubt != null || !receiver.ask(current, Question.PING, new byte[0]).equals(DONE)) {
            return;
        }
        AppState appState = AppState.of(slot);
        long deadline = System.nanoTime() + FOR_TESTS.toNanos();
        while (!waiting.isEmpty() && System.nanoTime() - deadline < 0 && current.isStillGiven(slot)) {
            StandardSession session = waiting.remove();
            String answer = offerIfIdle(current, Question.SAVE, session, appState);
            if (inDoubt != null) {
                // The doubt would hold up the real sessions.
                release(session);
                inDoubt = null;
            } else if (!answer.equals(DONE)) {
                slot.visitors.change(session, Travel.NEVER);
            } else if (isDue.test(session)) {
                // The session has an open request, so it waits for another turn.
                waiting.add(session);
                LockSupport.parkNanos(Inspection.PAUSE.toNanos());
            }
        }
    }

    private String offerIfIdle(MoveOrder current, Question question, StandardSession session, AppState appState) throws IOException {
        String[] answer = {DONE};
        long reservedUntil = System.nanoTime() + RESERVATION.toNanos();
        try {
            slot.requests.runIfIdle(session, reservedUntil, () -> answer[0] = offer(current, question, session, appState, reservedUntil));
        } catch (Packing.PostponedException changing) {
            // The next round tries again.
        }
        return answer[0];
    }

    private synchronized String offer(MoveOrder current, Question question, StandardSession session, AppState appState, long reservedUntil)
            throws IOException {
        // Only this JVM knows that Spring Security has logged it out.
        if (slot.logins.isExpired(session.getIdInternal())) {
            session.expire();
        }
        if (hasStopped || !session.isValid()) {
            return DONE;
        }
        if (!SessionIds.canMove(session.getIdInternal())) {
            return "the app makes its own session IDs. Such sessions can only drain";
        }
        Packing packing = Packing.ofIdle(slot, appState, session, Packing.Limit.NONE);
        if (packing.obstacle().isPresent()) {
            return packing.obstacle().get().getMessage();
        }
        byte[] packed = MovingSession.pack(session, packing);
        return question == Question.SAVE ? save(current, session, packed, reservedUntil) : receiver.ask(current, question, packed);
    }

    /** The doubt begins before the question, because a stall of either JVM can outlast the session's reservation. */
    private String save(MoveOrder current, StandardSession session, byte[] packed, long reservedUntil) throws Packing.PostponedException {
        inDoubt = session;
        if (System.nanoTime() - reservedUntil >= 0) {
            // A request may have changed the session since it was packed.
            inDoubt = null;
            throw new Packing.PostponedException();
        }
        String answer = receiver.ask(current, Question.SAVE, packed);
        if (answer.equals(DONE)) {
            moved += slot.visitors.isTest(session) ? 0 : 1;
            release(session);
        }
        if (OtherSlot.isFailure(answer)) {
            settleDoubt(current);
        } else {
            inDoubt = null;
        }
        return answer;
    }

    /** The app hears nothing, since the session goes on. The report counts it as expired. */
    private void release(StandardSession session) {
        whenMoved.accept(session.getIdInternal());
        manager.remove(session, true);
        slot.visitors.forget(session);
        // This JVM would never hear of its logout, and might refuse the user's next login.
        slot.logins.forget(session.getIdInternal());
    }

    private List<StandardSession> realSessions() {
        return sessionsThat(session -> !slot.visitors.isTest(session));
    }

    private List<StandardSession> sessionsThat(Predicate<Session> condition) {
        return Arrays.stream(manager.findSessions()).filter(condition).map(StandardSession.class::cast).collect(Collectors.toList());
    }
}
