package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.catalina.Session;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.session.StandardSession;
import org.apache.catalina.util.SessionConfig;

/** This JVM's part in one handover: the work on all sessions, outside requests. */
final class Sharing {

    private static final String COOKIES = "cookies.txt";
    // For the sessions that had an open request. Slower ones stay here until it ends, and are judged then.
    private static final Duration FOR_BUSY_SESSIONS = Duration.ofMillis(500);

    final Path path;
    final SharedSessions sessions;

    private final StandardManager manager;
    private final Slot slot;
    private final SessionFolder folder;
    private final int expiryFrequency;
    // While the other JVM leaves: the sessions that have yet to come here.
    private Set<String> awaited = Set.of();
    private boolean hasWrittenAll;

    Sharing(StandardManager manager, Slot slot, Path path) throws IOException {
        this.manager = manager;
        this.slot = slot;
        this.path = path;
        String id = slot.id().orElseThrow();
        Turns turns = new Turns(path.resolve("turns.lock"));
        folder = new SessionFolder(path, id);
        sessions = new SharedSessions(manager, slot, folder, turns, new OtherJvm(path, id, turns));
        // Tomcat would end sessions that are only idle in this JVM.
        expiryFrequency = manager.getProcessExpiresFrequency();
        manager.setProcessExpiresFrequency(Integer.MAX_VALUE);
    }

    /** Writes all sessions; returns why one can't move. The receiver just keeps such sessions of its own. */
    Optional<String> copy(boolean isReceiver) throws IOException {
        Files.writeString(path.resolve(COOKIES), cookie() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        writeAll(!isReceiver);
        long deadline = System.nanoTime() + FOR_BUSY_SESSIONS.toNanos();
        while (sessions.pinned.containsValue("") && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(Inspection.PAUSE.toNanos());
            writePostponed();
        }
        return isReceiver ? Optional.empty() : firstReason(withoutKeptTests(sessions.pinned));
    }

    /** Loads the other JVM's sessions; returns why one can't move. */
    Optional<String> rehearse() throws IOException {
        if (!Files.readAllLines(path.resolve(COOKIES)).stream().allMatch(cookie()::equals)) {
            return Optional.of("the release has another session cookie or context path");
        }
        for (String id : folder.scan()) {
            sessions.pull(id);
            Optional<String> reason = firstReason(withoutKeptTests(sessions.refused).map(refusal -> refusal.reason));
            if (reason.isPresent()) {
                return reason;
            }
        }
        return Optional.empty();
    }

    void share() throws IOException {
        hasWrittenAll = false;
        sweep();
    }

    /** Follows the sessions that have begun, ended or timed out without a request to this JVM. */
    void sweep() throws IOException {
        writePostponed();
        Set<String> stored = folder.scan();
        sessions.refused.keySet().retainAll(stored);
        for (String id : sessions.replicas.keySet()) {
            if (!stored.remove(id) || sessions.hasEndedHere(id)) {
                pull(id);
            }
            endIfTimedOut(id);
        }
        if (sessions.takesOthers) {
            stored.removeAll(sessions.refused.keySet());
            stored.forEach(this::pull);
        }
    }

    /** For the JVM that should stop: writes what has changed outside requests. */
    void beginToLeave() throws IOException {
        writeAll(false);
        hasWrittenAll = true;
    }

    /** Returns the answer's lines on the sessions that only this JVM can serve right now. */
    String stillHere() throws IOException {
        writePostponed();
        Set<String> ids = new HashSet<>();
        for (String id : sessions.turns.own()) {
            Session session = manager.findSession(id);
            if (session != null && !slot.visitors.isTest(session)) {
                ids.add(id);
            }
        }
        return staying(ids, ids.stream().map(sessions.pinned::get));
    }

    void awaitAll() throws IOException {
        awaited = folder.scan();
        awaited.removeIf(folder::isKeptTest);
        hasWrittenAll = false;
    }

    /** Returns the answer's lines on the sessions that the other JVM is using, or that this one can't load. */
    String stillThere() {
        awaited.removeIf(id -> !sessions.turns.isTheOthers(id) && pull(id) && !sessions.refused.containsKey(id));
        return staying(awaited, awaited.stream().map(sessions.refused::get).filter(Objects::nonNull).map(refusal -> refusal.reason));
    }

    /** Loads what the other JVM has left, and goes on alone; returns the answer's counts. */
    String takeAll() throws IOException {
        Set<String> ids = folder.scan();
        ids.addAll(sessions.replicas.keySet());
        for (String id : ids) {
            if (!Tasks.attempt("load a session", () -> sessions.salvage(id))) {
                sessions.drop(id);
                sessions.damaged.add(id);
            }
        }
        sessions.damaged.removeIf(folder::isKeptTest);
        folder.retire();
        sessions.damaged.removeIf(id -> sessions.replicas.containsKey(id) && slot.visitors.isTest(sessions.replicas.get(id).session));
        long kept = sessions.replicas.entrySet().stream().filter(each -> each.getValue().hasArrived
                && !sessions.damaged.contains(each.getKey()) && !slot.visitors.isTest(each.getValue().session)).count();
        return "kept " + kept + "\nlost " + sessions.damaged.size() + "\n";
    }

    /** At shutdown: keeps the sessions from being saved or ended. */
    void leave() {
        slot.requests.endFinished();
        Tasks.attempt("write the sessions", hasWrittenAll ? this::writePostponed : () -> writeAll(false));
        sessions.isClosed = true;
        sessions.replicas.keySet().forEach(sessions::drop);
    }

    void close() throws IOException {
        sessions.isClosed = true;
        if (!sessions.takesOthers) {
            sessions.replicas.forEach((id, replica) -> {
                if (replica.isCopy) {
                    sessions.drop(id);
                }
            });
        }
        slot.visitors.endMoves();
        manager.setProcessExpiresFrequency(expiryFrequency);
        sessions.turns.close();
    }

    private void writeAll(boolean stopsAtObstacle) throws IOException {
        sessions.appState = AppState.of(slot);
        SharedObjects shared = new SharedObjects();
        for (Session each : manager.findSessions()) {
            StandardSession session = (StandardSession) each;
            String id = session.getIdInternal();
            if (!sessions.takesOthers && !folder.hasRoom()) {
                throw Obstacle.fullDisk();
            }
            // Requests from before the handover have no turn yet.
            slot.requests.of(session).stream().map(open -> open.in(sessions)).filter(Objects::nonNull).forEach(open -> open.hold(id));
            Tasks.attempt("write a session", () -> sessions.pushIfIdle(id, packing -> {
                if (!slot.visitors.isTest(session)) {
                    shared.add(session, packing);
                }
            }));
            if (stopsAtObstacle && !slot.visitors.isKept(session) && !(shared.found.isEmpty() && sessions.pinned.getOrDefault(id, "").isEmpty())) {
                break;
            }
        }
        shared.found.forEach((session, obstacle) -> Tasks.attempt("write a session", () -> {
            String id = session.getIdInternal();
            Optional.ofNullable(sessions.replicas.get(id)).ifPresent(replica -> replica.sharedObject = Optional.of(obstacle));
            sessions.pushIfIdle(id, packing -> { });
        }));
        if (stopsAtObstacle && !shared.found.isEmpty()) {
            throw shared.found.values().iterator().next();
        }
    }

    private void writePostponed() {
        sessions.pinned.forEach((id, obstacle) -> {
            if (obstacle.isEmpty()) {
                Tasks.attempt("write a session", () -> sessions.pushIfIdle(id, packing -> { }));
            }
        });
    }

    /** A kept test session never stops a handover. */
    private <T> Stream<T> withoutKeptTests(Map<String, T> byId) {
        return byId.entrySet().stream().filter(each -> !folder.isKeptTest(each.getKey())).map(Map.Entry::getValue);
    }

    private static String staying(Collection<String> ids, Stream<String> reasons) {
        return "staying " + ids.size() + "\n" + firstReason(reasons).map(reason -> "stays " + reason + "\n").orElse("");
    }

    private static Optional<String> firstReason(Stream<String> reasons) {
        return reasons.filter(reason -> reason != null && !reason.isEmpty()).findFirst();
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
        if (timeout <= 0 || session.getIdleTimeInternal() < timeout || !sessions.turns.tryToBegin(id)) {
            return;
        }
        try {
            boolean isCurrent = pull(id) && sessions.replicas.containsKey(id) && !sessions.refused.containsKey(id);
            // Asking ends it.
            if (isCurrent && !session.isValid()) {
                pull(id);
            }
        } finally {
            sessions.turns.end(id);
        }
    }
}
