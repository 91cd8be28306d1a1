package sessioncluster.library;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;

/** A request during a handover. It gets the newest session, and its changes are in the file before its response. */
final class SharedRequest {

    // A response that takes longer is a download or a stream, for which the other JVM doesn't wait.
    private static final Duration AFTER_FIRST_BYTE = Duration.ofMillis(200);

    private final SharedSessions sessions;
    private final Visitors visitors;
    private final Request request;
    private final String requestedId;
    private Turns.Turn turn;
    private BeforeResponse hook;

    SharedRequest(SharedSessions sessions, Visitors visitors, Request request, String requestedId) {
        this.sessions = sessions;
        this.visitors = visitors;
        this.request = request;
        boolean isPossible = requestedId != null && !requestedId.isEmpty() && requestedId.length() <= SessionFolder.LONGEST_ID;
        this.requestedId = isPossible ? requestedId : null;
    }

    void begin() {
        if (requestedId != null) {
            turn = sessions.turns.take(requestedId);
            endTurnAfter(Turns.LONGEST);
            Tasks.attempt("load a session", () -> sessions.pullOrEnd(requestedId));
        }
        hook = new BeforeResponse(request.getResponse().getCoyoteResponse(), () -> {
            pushAll();
            endTurnAfter(AFTER_FIRST_BYTE);
        });
    }

    /** Also for a request that began before the handover. */
    void end() {
        if (hook != null) {
            hook.remove();
        }
        pushAll();
        if (turn != null) {
            turn.end();
        }
    }

    /** After a login, the session has another ID, and the requested one must end. */
    private void pushAll() {
        visitors.noteIfTest(request);
        Session session = request.getSessionInternal(false);
        if (session != null && !session.getIdInternal().equals(requestedId)) {
            push(sessions.turns.take(session.getIdInternal()));
        }
        if (requestedId != null) {
            push(turn == null ? sessions.turns.take(requestedId) : turn.another());
        }
    }

    private void push(Turns.Turn own) {
        Tasks.attempt("write a session", () -> sessions.push(own.id));
        own.end();
    }

    private void endTurnAfter(Duration time) {
        if (turn != null) {
            CompletableFuture.delayedExecutor(time.toMillis(), TimeUnit.MILLISECONDS, Runnable::run).execute(turn::end);
        }
    }
}
