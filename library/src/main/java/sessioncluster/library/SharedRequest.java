package sessioncluster.library;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.catalina.Session;

/** A request during a handover. It has its session's turn until it ends, and its changes are in the file before its response. */
final class SharedRequest {

    final SharedSessions sessions;

    private final OpenRequests.Open open;
    // After a login, the session has a second ID.
    private final Set<String> turns = new HashSet<>();
    private BeforeResponse hook;
    private boolean hasEnded;

    SharedRequest(SharedSessions sessions, OpenRequests.Open open) {
        this.sessions = sessions;
        this.open = open;
    }

    /** The other JVM can't have the turn: this one has it already, or the other doesn't know the ID yet. */
    synchronized void hold(String id) {
        if (!hasEnded && SessionFolder.isPossible(id) && !turns.contains(id) && sessions.turns.tryToBegin(id)) {
            turns.add(id);
        }
    }

    synchronized void writeBeforeResponse() {
        hook = new BeforeResponse(open.request.getResponse().getCoyoteResponse(), () -> {
            if (!hasEnded()) {
                holdCurrentSession();
                write(SharedSessions.Moment.IN_REQUEST);
            }
        });
    }

    void holdCurrentSession() {
        sessions.slot.visitors.noteIfTest(open.request);
        hold(open.requestedId);
        Session current = open.currentSession();
        if (current != null) {
            hold(current.getIdInternal());
        }
    }

    void end() {
        synchronized (this) {
            hasEnded = true;
            if (hook != null) {
                hook.remove();
            }
        }
        try {
            write(SharedSessions.Moment.AFTER_REQUEST);
        } finally {
            ids().forEach(sessions.turns::end);
        }
    }

    private void write(SharedSessions.Moment moment) {
        ids().forEach(id -> Tasks.attempt("write a session", () -> sessions.push(id, open, moment)));
    }

    private synchronized List<String> ids() {
        return List.copyOf(turns);
    }

    private synchronized boolean hasEnded() {
        return hasEnded;
    }
}
