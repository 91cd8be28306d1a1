package sessioncluster.library;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.catalina.Session;

/**
 * A request that is served during a handover, which moves in-memory sessions from the old JVM to the new JVM. During
 * the handover, both JVMs share the sessions through files. Each session has a file lock, called its turn, and only the
 * JVM that holds the turn may use the session. The request holds the turn for its whole duration, and writes the
 * session's file before the response is sent.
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
     * Takes the session's file lock until this request ends. Does nothing if the other JVM has the lock.
     *
     * <p>There is no need to wait for the lock. For an existing session, SharedSessions.admit has already taken the
     * lock, which all requests in this JVM share. A new session ID is still unknown to the other JVM.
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
