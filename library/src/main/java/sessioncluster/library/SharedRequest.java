package sessioncluster.library;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.catalina.Session;

/**
 * A request during a handover, in which the old and the new JVM share their sessions through files. Only the JVM with a
 * session's turn (a lock between the JVMs) may use that session. The request holds the turn for its whole duration, and
 * writes the session's file before the response is sent.
 */
final class SharedRequest {

    final SharedSessions sessions;

    private final OpenRequests.Open open;
    // The session IDs whose turn this request holds. A login changes the session's ID, and so adds a second entry.
    private final Set<String> turns = new HashSet<>();
    private BeforeResponse hook;
    private boolean hasEnded;

    SharedRequest(SharedSessions sessions, OpenRequests.Open open) {
        this.sessions = sessions;
        this.open = open;
    }

    /**
     * Holds the session's turn until the request ends. No waiting is needed, because either this JVM already has the
     * turn, or the other JVM doesn't know the ID yet.
     */
    synchronized void hold(String id) {
        if (!hasEnded && SessionFolder.isUsableId(id) && !turns.contains(id) && sessions.turns.tryToBegin(id)) {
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
