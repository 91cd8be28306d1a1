package sessioncluster.library;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.apache.catalina.Session;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.session.StandardSession;
import org.apache.catalina.util.SessionConfig;

/** This JVM's part in one handover: the work on all sessions, outside requests. */
final class Sharing {

    private static final String COOKIES = "cookies.txt";

    final Path path;
    final SharedSessions sessions;

    private final StandardManager manager;
    private final OpenRequests requests;
    private final SessionFolder folder;
    private final int expiryFrequency;

    Sharing(StandardManager manager, Slot slot, Path path) throws IOException {
        this.manager = manager;
        this.path = path;
        requests = slot.requests;
        folder = new SessionFolder(path, slot.id().orElseThrow());
        sessions = new SharedSessions(manager, slot, folder, new Turns(path.resolve("turns.lock")));
        // Tomcat would end sessions that are only idle in this JVM.
        expiryFrequency = manager.getProcessExpiresFrequency();
        manager.setProcessExpiresFrequency(Integer.MAX_VALUE);
    }

    /** Writes all sessions; returns why one can't move. */
    Optional<String> copy() throws IOException {
        Files.writeString(path.resolve(COOKIES), cookie() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        List<Session> busy = new ArrayList<>();
        for (Session session : manager.findSessions()) {
            if (session.getPrincipal() != null) {
                return Optional.of("Tomcat itself keeps the logins, outside the sessions' attributes");
            } else if (!folder.hasRoom()) {
                return Optional.of("the disk has too little room for a copy of the sessions");
            }
            if (!copyIfIdle(session)) {
                busy.add(session);
            }
        }
        long deadline = System.nanoTime() + Inspection.LONGEST.toNanos();
        for (Session session : busy) {
            copyAfterRequest(session, deadline);
        }
        return sessions.replicas.values().stream().flatMap(replica -> replica.problem().stream()).findAny();
    }

    /** No turn is needed: the other JVM doesn't use the sessions yet. */
    private boolean copyIfIdle(Session session) throws IOException {
        long longestWait = System.nanoTime() + Inspection.LONGEST.toNanos();
        return requests.runIfIdle((StandardSession) session, longestWait, () -> sessions.push(session.getIdInternal()));
    }

    /** The release can't wait for the end of a download or a long poll. */
    private void copyAfterRequest(Session session, long deadline) throws IOException {
        while (!copyIfIdle(session)) {
            if (System.nanoTime() - deadline > 0) {
                sessions.push(session.getIdInternal());
                return;
            }
            LockSupport.parkNanos(Inspection.PAUSE.toNanos());
        }
    }

    /** Reads the other JVM's sessions without keeping them; returns why one can't be loaded. */
    Optional<String> rehearse() throws IOException {
        if (!Files.readAllLines(path.resolve(COOKIES)).stream().allMatch(cookie()::equals)) {
            return Optional.of("the release has another session cookie or context path");
        }
        Set<String> others = folder.scan();
        others.removeAll(sessions.replicas.keySet());
        for (String id : others) {
            try {
                Optional<String> problem = sessions.read(id).problem;
                if (problem.isPresent()) {
                    return problem;
                }
            } catch (Snapshot.UnreadableException failure) {
                return Optional.of(failure.getMessage());
            } catch (FileNotFoundException ended) {
                // Its visitor has just logged out.
            }
        }
        return Optional.empty();
    }

    /** Follows the sessions that have begun, ended or timed out without a request to this JVM. */
    void sweep() throws IOException {
        Set<String> stored = folder.scan();
        for (String id : sessions.replicas.keySet()) {
            if (!stored.remove(id) || sessions.hasEndedHere(id)) {
                pull(id);
            } else {
                endIfTimedOut(id);
            }
        }
        stored.removeAll(sessions.unreadable);
        stored.forEach(this::pull);
    }

    /** Loads what the other JVM has left, and goes on alone; returns the answer's counts. */
    String takeAll() throws IOException {
        Set<String> ids = folder.scan();
        ids.addAll(sessions.replicas.keySet());
        for (String id : ids) {
            if (!Tasks.attempt("load a session", () -> sessions.pullOrEnd(id))) {
                sessions.unreadable.add(id);
            }
        }
        folder.retire();
        long damaged = sessions.replicas.values().stream().filter(Replica::isDamaged).count();
        return "kept " + (sessions.replicas.size() - damaged) + "\nlost " + (sessions.unreadable.size() + damaged) + "\n";
    }

    /** At shutdown: writes what has changed outside requests, and keeps Tomcat from saving or ending the sessions. */
    void leave() {
        sessions.replicas.forEach((id, replica) -> Tasks.attempt("write a session", () -> {
            if (sessions.hasEndedHere(id) || replica.hasChanged()) {
                Turns.Turn turn = sessions.turns.take(id);
                try {
                    sessions.push(id);
                } finally {
                    turn.end();
                }
            }
        }));
        sessions.isClosed = true;
        sessions.replicas.keySet().forEach(sessions::drop);
    }

    void close() throws IOException {
        sessions.isClosed = true;
        manager.setProcessExpiresFrequency(expiryFrequency);
        sessions.turns.close();
    }

    private String cookie() {
        return SessionConfig.getSessionCookieName(manager.getContext()) + " " + manager.getContext().getPath();
    }

    private boolean pull(String id) {
        return Tasks.attempt("load a session", () -> sessions.pull(id));
    }

    /** With the turn, only one of the JVMs tells the app. */
    private void endIfTimedOut(String id) throws IOException {
        Session session = manager.findSession(id);
        long timeout = session == null ? 0 : session.getMaxInactiveInterval() * 1000L;
        if (timeout <= 0 || session.getIdleTimeInternal() < timeout) {
            return;
        }
        sessions.turns.takeIfFree(id).ifPresent(turn -> {
            boolean isCurrent = pull(id) && sessions.replicas.containsKey(id) && !sessions.unreadable.contains(id);
            // Asking ends it.
            if (isCurrent && !session.isValid()) {
                pull(id);
            }
            turn.end();
        });
    }
}
