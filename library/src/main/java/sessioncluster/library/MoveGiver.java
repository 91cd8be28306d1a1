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
 * Moves this JVM's in-memory sessions into Redis, by sending them to MoveReceiver in the other slot (the server's
 * second JVM). Each session moves while it has no open request, and its later requests are forwarded to the other slot.
 *
 * <p>A session is served from memory or from Redis, never from both. With two live copies, a visitor could log out of
 * one copy and remain logged in through the other.
 */
final class MoveGiver {
    private static final int SAMPLE = 200;
    // The longest time that a visitor's request waits while the visitor's session is being moved.
    private static final Duration RESERVATION_TIMEOUT = OtherSlot.TIMEOUT.multipliedBy(2);
    // The delay before retrying sessions that could not move.
    private static final Duration RETRY_DELAY = Duration.ofSeconds(30);
    // The time limit for moving the sessions of the kit's test visitors. Test visitors are recognised only by a request
    // header, which anybody can send. Without a limit, a flood of fake test sessions could stall the move.
    private static final Duration TEST_MOVE_TIMEOUT = Duration.ofSeconds(3);
    private final StandardManager manager;
    private final Slot slot;
    private final OtherSlot receiver;
    private final Consumer<String> whenMoved;
    // The session that Redis may or may not have, because its save is in progress or has failed; otherwise null.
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

    /**
     * Stops the move. Call this at shutdown, before the remaining sessions are written to disk. A session that Redis
     * may already have is removed from memory, so that it can't end up both on disk and in Redis.
     */
    synchronized void stop() {
        hasStopped = true;
        if (inDoubt != null) {
            manager.remove(inDoubt);
        }
    }

    /**
     * Returns the session that has been sent to Redis without a confirmation, or null if there is none. This session
     * may exist both in memory and in Redis.
     */
    Session sessionInDoubt() {
        return inDoubt;
    }

    /**
     * Clears `inDoubt` after the kit has ended the move. If a save was still unconfirmed, a copy of that session may
     * remain in Redis. This JVM can't delete the copy, because the receiver accepts commands only during a move.
     */
    void endMove() {
        inDoubt = null;
    }

    /**
     * Carries out the kit's current command, the MoveOrder. The phase `try` checks that a sample of the sessions could
     * move. The phase `move` saves all sessions in Redis.
     *
     * <p>Call this repeatedly, whatever the phase. If Redis has not confirmed an earlier save, each call tries to undo
     * that save by deleting the session from Redis.
     */
    void follow(MoveOrder current, boolean isNew) throws IOException {
        if (isNew) {
            moved = 0;
            retryAt = System.nanoTime();
        }
        undoUnconfirmedSave(current);
        if (current.phase.equals("try") && isNew) {
            String reason = offerAll(current, Question.TRY);
            if (reason.isEmpty()) {
                moveTestSessions(current, session -> slot.visitors.travelOf(session) == Travel.FIRST);
            }
            current.answer(slot, 0, 0, reason);
        } else if (current.phase.equals("move") && System.nanoTime() - retryAt >= 0) {
            String reason = offerAll(current, Question.SAVE);
            if (!OtherSlot.isFailure(reason)) {
                moveTestSessions(current, slot.visitors::isKept);
            }
            retryAt = System.nanoTime() + (reason.isEmpty() ? 0 : RETRY_DELAY.toNanos());
            current.answer(slot, moved, realSessions().size(), reason);
        }
    }

    private void undoUnconfirmedSave(MoveOrder current) {
        if (inDoubt != null
                && receiver.ask(current, Question.DELETE, inDoubt.getIdInternal().getBytes(StandardCharsets.UTF_8)).equals(DONE)) {
            inDoubt = null;
        }
    }

    /** Sends idle sessions to the receiver, to be tested or saved. Returns why some can't move, or "". */
    private String offerAll(MoveOrder current, Question question) throws IOException {
        List<StandardSession> sessions = realSessions();
        if (sessions.isEmpty()) {
            return "";
        }
        // Check that Redis is up before sending any session. If Redis were down, both the save and the attempt to undo
        // it would fail. The session would remain `inDoubt`, and its requests would get status 503.
        String answer = receiver.ask(current, Question.PING, new byte[0]);
        if (!answer.equals(DONE) || inDoubt != null) {
            return answer.equals(DONE) ? MoveReceiver.REDIS_FAILS + "has just failed. Deploy again" : answer;
        }
        AppState appState = AppState.of(slot);
        String obstacle = "";
        int count = question == Question.TRY ? Math.min(sessions.size(), SAMPLE) : sessions.size();
        for (StandardSession session : sessions.subList(0, count)) {
            if (!current.isStillCurrent(slot)) {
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

    /** Moves the test sessions that match `isDue` into Redis, without counting them or reporting failures. */
    private void moveTestSessions(MoveOrder current, Predicate<Session> isDue) throws IOException {
        Deque<StandardSession> waiting = new ArrayDeque<>(sessionsThat(isDue));
        if (waiting.isEmpty() || inDoubt != null || !receiver.ask(current, Question.PING, new byte[0]).equals(DONE)) {
            return;
        }
        AppState appState = AppState.of(slot);
        long deadline = System.nanoTime() + TEST_MOVE_TIMEOUT.toNanos();
        while (!waiting.isEmpty() && System.nanoTime() - deadline < 0 && current.isStillCurrent(slot)) {
            StandardSession session = waiting.remove();
            String answer = offerIfIdle(current, Question.SAVE, session, appState);
            if (inDoubt != null) {
                // Discard this test session, because its save is unconfirmed. Leaving it in `inDoubt` would block the
                // move of all real sessions.
                release(session);
                inDoubt = null;
            } else if (!answer.equals(DONE)) {
                slot.visitors.change(session, Travel.NEVER);
            } else if (isDue.test(session)) {
                // The session has an open request, so retry it later.
                waiting.add(session);
                LockSupport.parkNanos(Inspection.PAUSE.toNanos());
            }
        }
    }

    private String offerIfIdle(MoveOrder current, Question question, StandardSession session, AppState appState) throws IOException {
        String[] answer = {DONE};
        long reservedUntil = System.nanoTime() + RESERVATION_TIMEOUT.toNanos();
        try {
            slot.requests.runIfIdle(session, reservedUntil, () -> answer[0] = offer(current, question, session, appState, reservedUntil));
        } catch (Packing.PostponedException changing) {
            // Skip the session, because it may have changed during or after serialization. A later call of `follow` can
            // retry it.
        }
        return answer[0];
    }

    private synchronized String offer(MoveOrder current, Question question, StandardSession session, AppState appState, long reservedUntil)
            throws IOException {
        // End a session that Spring Security has marked as expired because of maximumSessions. The mark exists only in
        // this JVM's session registry, so moving the session would revive the login.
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

    /** Sends the session to the receiver to be saved in Redis, and returns the reply. */
    private String save(MoveOrder current, StandardSession session, byte[] packed, long reservedUntil) throws Packing.PostponedException {
        // The session must not change during the save, because the copy in Redis would miss the change. Until
        // `reservedUntil`, the visitor's requests wait. After that time, they get status 503 as long as `inDoubt` is
        // set.
        inDoubt = session;
        if (System.nanoTime() - reservedUntil >= 0) {
            // Requests are no longer blocked, so one may have changed the session since it was serialized.
            inDoubt = null;
            throw new Packing.PostponedException();
        }
        String answer = receiver.ask(current, Question.SAVE, packed);
        if (answer.equals(DONE)) {
            moved += slot.visitors.isTest(session) ? 0 : 1;
            release(session);
        }
        if (OtherSlot.isFailure(answer)) {
            undoUnconfirmedSave(current);
        } else {
            inDoubt = null;
        }
        return answer;
    }

    /**
     * Removes a moved session from Tomcat. The app's session listeners are not notified, because the session continues
     * in Redis. Tomcat's statistics still count the session as expired.
     */
    private void release(StandardSession session) {
        whenMoved.accept(session.getIdInternal());
        manager.remove(session, true);
        slot.visitors.forget(session);
        // Remove the session from Spring Security's registry. This JVM won't see the logout, so the entry would keep
        // counting towards maximumSessions, and could block the user's next login.
        slot.logins.forget(session.getIdInternal());
    }

    private List<StandardSession> realSessions() {
        return sessionsThat(session -> !slot.visitors.isTest(session));
    }

    private List<StandardSession> sessionsThat(Predicate<Session> condition) {
        return Arrays.stream(manager.findSessions()).filter(condition).map(StandardSession.class::cast).collect(Collectors.toList());
    }
}
