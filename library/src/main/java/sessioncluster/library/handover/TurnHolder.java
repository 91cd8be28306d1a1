package sessioncluster.library.handover;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.catalina.Session;
import sessioncluster.library.requests.OpenRequests;
import sessioncluster.library.support.Tasks;

/**
 * Holds a session's turn for the whole duration of one request during a handover, and writes the session's file before
 * the response is sent.
 */
public final class TurnHolder implements OpenRequests.Attachment {

    private final ReplicatedSessions sessions;

    private final OpenRequests.Open open;
    // The session IDs whose turn this request holds. A login changes the session's ID, and so adds a second entry.
    private final Set<String> turns = new HashSet<>();
    private BeforeResponse hook;
    private boolean hasEnded;

    TurnHolder(ReplicatedSessions sessions, OpenRequests.Open open) {
        this.sessions = sessions;
        this.open = open;
    }

    /**
     * Takes the session's file lock until this request ends. Does nothing if the other JVM has the lock.
     *
     * <p>There is no need to wait for the lock. For an existing session, ReplicatedSessions.admit has already taken the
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
                write(ReplicatedSessions.Moment.IN_REQUEST);
            }
        });
    }

    public void holdCurrentSession() {
        sessions.tomcat.visitors.noteIfTest(open.request);
        hold(open.requestedId);
        Session current = open.currentSession();
        if (current != null) {
            hold(current.getIdInternal());
        }
    }

    @Override
    public void end() {
        synchronized (this) {
            hasEnded = true;
            if (hook != null) {
                hook.remove();
            }
        }
        try {
            write(ReplicatedSessions.Moment.AFTER_REQUEST);
        } finally {
            ids().forEach(sessions.turns::end);
        }
    }

    private void write(ReplicatedSessions.Moment moment) {
        ids().forEach(id -> Tasks.attempt("write a session", () -> sessions.push(id, open, moment)));
    }

    private synchronized List<String> ids() {
        return List.copyOf(turns);
    }

    private synchronized boolean hasEnded() {
        return hasEnded;
    }
}
