package sessioncluster.library.swap;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.AppState;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.memory.Inspection;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.memory.Visitors.Travel;

/**
 * Moves this JVM's in-memory sessions into Redis, by sending them to MoveReceiver in the other slot. Each session moves
 * while it has no open request, and its later requests are forwarded to the other slot.
 *
 * <p>A session is served from memory or from Redis, never from both. With two live copies, a visitor could log out of
 * one copy and remain logged in through the other.
 */
final class MoveGiver {
    // The longest time that a visitor's request waits while the visitor's session is being moved.
    private static final Duration RESERVATION_TIMEOUT = ReceiverClient.TIMEOUT.multipliedBy(2);
    // The delay before retrying sessions that could not move.
    private static final Duration RETRY_DELAY = Duration.ofSeconds(30);
    // The time limit for moving the sessions of the kit's test visitors. Test visitors are recognised only by a request
    // header, which anybody can send. Without a limit, a flood of fake test sessions could stall the move.
    private static final Duration TEST_MOVE_TIMEOUT = Duration.ofSeconds(3);
    private final TomcatSessions tomcat;
    private final ReceiverClient receiver;
    private final Consumer<String> whenMoved;
    // The session that Redis may or may not have, because its save is in progress or has failed; otherwise null.
    private volatile StandardSession inDoubt;
    private boolean hasStopped;
    private long moved;
    private long retryAt;

    MoveGiver(TomcatSessions tomcat, ReceiverClient receiver, Consumer<String> whenMoved) {
        this.tomcat = tomcat;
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
            tomcat.manager.remove(inDoubt);
        }
    }

    /**
     * Returns the session that has been sent to Redis without a confirmation, or null if there is none. This session
     * may exist both in memory and in Redis.
     */
    StandardSession sessionInDoubt() {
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
     * Carries out the kit's current order. The phase `try` checks that a sample of the sessions could move. The phase
     * `move` saves all sessions in Redis.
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
            Answer outcome = offerAll(current, Question.TRY);
            if (outcome.isDone()) {
                moveTestSessions(current, session -> tomcat.visitors.travelOf(session) == Travel.FIRST);
            }
            current.answer(0, 0, outcome);
        } else if (current.phase.equals("move") && System.nanoTime() - retryAt >= 0) {
            Answer outcome = offerAll(current, Question.SAVE);
            if (!outcome.isFailure()) {
                moveTestSessions(current, tomcat.visitors::isKept);
            }
            retryAt = System.nanoTime() + (outcome.isDone() ? 0 : RETRY_DELAY.toNanos());
            current.answer(moved, tomcat.real().size(), outcome);
        }
    }

    private void undoUnconfirmedSave(MoveOrder current) {
        if (inDoubt != null
                && receiver.askAbout(current, Question.DELETE, inDoubt.getIdInternal()).isDone()) {
            inDoubt = null;
        }
    }

    /** Sends idle sessions to the receiver, to be tested or saved. Returns why some can't move, or DONE. */
    private Answer offerAll(MoveOrder current, Question question) throws IOException {
        List<StandardSession> sessions = tomcat.real();
        if (sessions.isEmpty()) {
            return Answer.DONE;
        }
        // Check that Redis is up before sending any session. If Redis were down, both the save and the attempt to undo
        // it would fail. The session would remain `inDoubt`, and its requests would get status 503.
        Answer answer = receiver.ask(current, Question.PING, new byte[0]);
        if (!answer.isDone() || inDoubt != null) {
            return answer.isDone() ? Answer.IN_DOUBT : answer;
        }
        AppState appState = AppState.of(tomcat.copying);
        Answer obstacle = Answer.DONE;
        int count = question == Question.TRY ? Math.min(sessions.size(), Inspection.SAMPLE) : sessions.size();
        for (StandardSession session : sessions.subList(0, count)) {
            if (!current.isStillCurrent()) {
                return Answer.WITHDRAWN;
            }
            answer = offerIfIdle(current, question, session, appState);
            if (answer.isFailure()) {
                return answer;
            }
            if (!answer.isDone()) {
                obstacle = answer;
            }
        }
        return obstacle;
    }

    /** Moves the test sessions that match `isDue` into Redis, without counting them or reporting failures. */
    private void moveTestSessions(MoveOrder current, Predicate<StandardSession> isDue) throws IOException {
        Deque<StandardSession> waiting = new ArrayDeque<>(tomcat.matching(isDue));
        if (waiting.isEmpty() || inDoubt != null || !receiver.ask(current, Question.PING, new byte[0]).isDone()) {
            return;
        }
        AppState appState = AppState.of(tomcat.copying);
        long deadline = System.nanoTime() + TEST_MOVE_TIMEOUT.toNanos();
        while (!waiting.isEmpty() && System.nanoTime() - deadline < 0 && current.isStillCurrent()) {
            StandardSession session = waiting.remove();
            Answer answer = offerIfIdle(current, Question.SAVE, session, appState);
            if (inDoubt != null) {
                // Discard this test session, because its save is unconfirmed. Leaving it in `inDoubt` would block the
                // move of all real sessions.
                release(session);
                inDoubt = null;
            } else if (!answer.isDone()) {
                tomcat.visitors.change(session, Travel.NEVER);
            } else if (isDue.test(session)) {
                // The session has an open request, so retry it later.
                waiting.add(session);
                LockSupport.parkNanos(Inspection.PAUSE.toNanos());
            }
        }
    }

    private Answer offerIfIdle(MoveOrder current, Question question, StandardSession session, AppState appState) throws IOException {
        Answer[] answer = {Answer.DONE};
        long reservedUntil = System.nanoTime() + RESERVATION_TIMEOUT.toNanos();
        try {
            tomcat.requests.runIfIdle(session, reservedUntil, () -> answer[0] = offer(current, question, session, appState, reservedUntil));
        } catch (Packing.PostponedException changing) {
            // Skip the session, because it may have changed during or after serialization. A later call of `follow` can
            // retry it.
        }
        return answer[0];
    }

    private synchronized Answer offer(MoveOrder current, Question question, StandardSession session, AppState appState, long reservedUntil)
            throws IOException {
        // End a session that Spring Security has marked as expired because of maximumSessions. The mark exists only in
        // this JVM's session registry, so moving the session would revive the login.
        if (tomcat.logins.isExpired(session.getIdInternal())) {
            session.expire();
        }
        if (hasStopped || !session.isValid()) {
            return Answer.DONE;
        }
        if (!SessionIds.canMove(session.getIdInternal())) {
            return Answer.obstacle("the app makes its own session IDs. Such sessions can only drain");
        }
        Packing packing = Packing.ofIdle(tomcat.copying, appState, session, Packing.Limit.NONE);
        if (packing.obstacle().isPresent()) {
            return Answer.obstacle(packing.obstacle().get());
        }
        byte[] packed = MovingSession.pack(session, packing);
        return question == Question.SAVE ? save(current, session, packed, reservedUntil) : receiver.ask(current, question, packed);
    }

    /** Sends the session to the receiver to be saved in Redis, and returns the reply. */
    private Answer save(MoveOrder current, StandardSession session, byte[] packed, long reservedUntil) throws Packing.PostponedException {
        // The session must not change during the save, because the copy in Redis would miss the change. Until
        // `reservedUntil`, the visitor's requests wait. After that time, they get status 503 as long as `inDoubt` is
        // set.
        inDoubt = session;
        if (System.nanoTime() - reservedUntil >= 0) {
            // Requests are no longer blocked, so one may have changed the session since it was serialized.
            inDoubt = null;
            throw new Packing.PostponedException();
        }
        Answer answer = receiver.ask(current, Question.SAVE, packed);
        if (answer.isDone()) {
            moved += tomcat.visitors.isTest(session) ? 0 : 1;
            release(session);
        }
        if (answer.isFailure()) {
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
        tomcat.manager.remove(session, true);
        tomcat.visitors.forget(session);
        // Remove the session from Spring Security's registry. This JVM won't see the logout, so the entry would keep
        // counting towards maximumSessions, and could block the user's next login.
        tomcat.logins.forget(session.getIdInternal());
    }
}
