package sessioncluster.library.handover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.session.StandardSession;
import org.apache.catalina.util.SessionConfig;
import sessioncluster.library.copying.AppState;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.SharedObjectFinder;
import sessioncluster.library.memory.Inspection;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Turns;

/**
 * Implements the phases of one handover.
 *
 * <p>This class works on all sessions in the background. ReplicatedSessions handles single sessions and their turns.
 */
final class HandoverPhases {

    static final Set<String> LACK_OF_ROOM = Set.of(Obstacle.fullHeap().getMessage(), Obstacle.fullDisk().getMessage());

    private static final String COOKIES = "cookies.txt";
    // Writing a session to the shared folder is postponed while a request is using that session. The method `copy`
    // retries postponed writes for this long. After the timeout, a busy session is written when its request ends.
    private static final Duration BUSY_SESSIONS_TIMEOUT = Duration.ofMillis(500);

    final Path path;
    final ReplicatedSessions sessions;

    private final TomcatSessions tomcat;
    private final StandardManager manager;
    private final SessionFolder folder;
    private final int expiryFrequency;
    // The IDs of the sessions that this JVM still has to load before the other JVM may stop.
    private Set<String> awaited = Set.of();
    private boolean hasWrittenAll;

    HandoverPhases(TomcatSessions tomcat, String id, Path path) throws IOException {
        this.tomcat = tomcat;
        manager = (StandardManager) tomcat.manager;
        this.path = path;
        Turns turns = new Turns(path.resolve("turns.lock"));
        folder = new SessionFolder(path, id);
        sessions = new ReplicatedSessions(tomcat, folder, turns, new HandoverPeer(path, id, turns));
        // Suspend Tomcat's expiry, which would end sessions that are idle in this JVM but active in the other JVM.
        expiryFrequency = manager.getProcessExpiresFrequency();
        manager.setProcessExpiresFrequency(Integer.MAX_VALUE);
    }

    /**
     * Writes this JVM's sessions to the shared folder, and returns the reason if a session can't move.
     *
     * <p>Both JVMs call this method. `isReceiver` is true in the JVM that is to take over the sessions. That JVM always
     * returns an empty result, because its own sessions don't have to move.
     */
    Optional<String> copy(boolean isReceiver) throws IOException {
        Files.writeString(path.resolve(COOKIES), cookie() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        Optional<String> sharedObject = writeAll();
        long deadline = System.nanoTime() + BUSY_SESSIONS_TIMEOUT.toNanos();
        while (sessions.pinned.containsValue("") && System.nanoTime() - deadline < 0) {
            LockSupport.parkNanos(Inspection.PAUSE.toNanos());
            writePostponed();
        }
        return isReceiver ? Optional.empty() : firstReason(Stream.concat(sharedObject.stream(), withoutKeptTests(sessions.pinned)));
    }

    boolean hasSameCookie() throws IOException {
        return Files.readAllLines(path.resolve(COOKIES)).stream().allMatch(cookie()::equals);
    }

    /** Loads the other JVM's sessions as a trial, and returns the reason if a session can't move. */
    Optional<String> rehearse() throws IOException {
        for (String id : folder.scan()) {
            sessions.pull(id);
        }
        return firstReason(withoutKeptTests(sessions.refused).map(refusal -> refusal.reason));
    }

    void share() throws IOException {
        hasWrittenAll = false;
        sweep();
    }

    /**
     * Synchronizes this JVM with the shared folder: writes pending changes, loads new sessions, drops ended sessions,
     * and expires sessions that have timed out. Called periodically, to cover sessions that get no request in this JVM.
     */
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

    /** Writes all sessions again before this JVM stops, to include changes that were made outside requests. */
    void beginToLeave() throws IOException {
        writeAll();
        hasWrittenAll = true;
    }

    /**
     * Reports the sessions that the other JVM can't serve yet, because this JVM holds their turn. Omits test sessions.
     * The report has the line "staying COUNT", followed by "stays REASON" if one of the sessions can't move.
     */
    String reportSessionsHeld() throws IOException {
        writePostponed();
        Set<String> ids = new HashSet<>();
        for (String id : sessions.turns.own()) {
            StandardSession session = tomcat.find(id);
            if (session != null && !tomcat.visitors.isTest(session)) {
                ids.add(id);
            }
        }
        return staying(ids, ids.stream().map(sessions.pinned::get));
    }

    void listAwaitedSessions() throws IOException {
        awaited = folder.scan();
        awaited.removeIf(folder::isKeptTest);
        hasWrittenAll = false;
    }

    /**
     * Tries to load the awaited sessions, and reports the remaining sessions in the format of `reportSessionsHeld`. A
     * session remains if the other JVM is using it, or if this JVM can't load it.
     */
    String reportSessionsAwaited() {
        awaited.removeIf(id -> !sessions.turns.isHeldByOtherJvm(id) && pull(id) && !sessions.refused.containsKey(id));
        return staying(awaited, awaited.stream().map(sessions.refused::get).filter(Objects::nonNull).map(refusal -> refusal.reason));
    }

    /**
     * Ends the handover: loads the other JVM's last changes, and renames the folder so that no JVM reads it again.
     * Returns the lines "kept N" (sessions that arrived intact) and "lost N" (sessions that have ended instead) for the kit.
     */
    String takeAll() throws IOException {
        Set<String> ids = folder.scan();
        ids.addAll(sessions.replicas.keySet());
        for (String id : ids) {
            if (!Tasks.attempt("load a session", () -> sessions.loadOrEnd(id))) {
                Tasks.attempt("end a session", () -> sessions.lose(id));
            }
        }
        sessions.lost.removeIf(id -> sessions.tests.contains(id) || folder.isKeptTest(id));
        folder.retire();
        long kept = sessions.replicas.values().stream().filter(each -> each.hasArrived && !tomcat.visitors.isTest(each.session)).count();
        return "kept " + kept + "\nlost " + sessions.lost.size() + "\n";
    }

    /**
     * Writes pending changes at shutdown, and removes the shared sessions from Tomcat. The sessions continue in the
     * other JVM, so this JVM must neither expire them nor save them for its next start.
     */
    void leave() {
        tomcat.requests.endFinished();
        Tasks.attempt("write the sessions", hasWrittenAll ? this::writePostponed : this::writeAll);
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
        tomcat.visitors.endMoves();
        manager.setProcessExpiresFrequency(expiryFrequency);
        sessions.turns.close();
    }

    /** Returns the reason if sessions can't move because they share an object. */
    private Optional<String> writeAll() throws IOException {
        sessions.appState = AppState.of(tomcat.copying);
        SharedObjectFinder shared = new SharedObjectFinder();
        for (StandardSession session : tomcat.all()) {
            String id = session.getIdInternal();
            if (!sessions.takesOthers && !folder.hasRoom()) {
                throw Obstacle.fullDisk();
            }
            // Requests that began before the handover don't hold their session's turn yet, so take it on their behalf.
            tomcat.requests.of(session).stream().map(sessions::track).filter(Objects::nonNull).forEach(open -> open.hold(id));
            Tasks.attempt("write a session", () -> sessions.pushIfIdle(id, packing -> {
                if (!tomcat.visitors.isTest(session)) {
                    shared.add(session, packing);
                }
            }));
        }
        shared.found.forEach((session, obstacle) -> Tasks.attempt("write a session", () -> {
            String id = session.getIdInternal();
            Optional.ofNullable(sessions.replicas.get(id)).ifPresent(replica -> replica.sharedObject = Optional.of(obstacle));
            sessions.pushIfIdle(id, packing -> { });
        }));
        return shared.found.values().stream().findFirst().map(Obstacle::getMessage);
    }

    private void writePostponed() {
        sessions.pinned.forEach((id, obstacle) -> {
            if (obstacle.isEmpty()) {
                Tasks.attempt("write a session", () -> sessions.pushIfIdle(id, packing -> { }));
            }
        });
    }

    /**
     * Returns the map's values, except those of kept test sessions. No real visitor depends on a kept session, so a
     * failure to move it must not abort the handover.
     */
    private <T> Stream<T> withoutKeptTests(Map<String, T> byId) {
        return byId.entrySet().stream().filter(each -> !folder.isKeptTest(each.getKey())).map(Map.Entry::getValue);
    }

    private static String staying(Collection<String> ids, Stream<String> reasons) {
        return "staying " + ids.size() + "\n" + firstReason(reasons).map(reason -> "stays " + reason + "\n").orElse("");
    }

    /** Prefers a lack of room, which concerns the whole handover. */
    private static Optional<String> firstReason(Stream<String> reasons) {
        return reasons.filter(reason -> reason != null && !reason.isEmpty()).min(Comparator.comparing(reason -> !LACK_OF_ROOM.contains(reason)));
    }

    private String cookie() {
        return SessionConfig.getSessionCookieName(manager.getContext()) + " " + manager.getContext().getPath();
    }

    private boolean pull(String id) {
        return Tasks.attempt("load a session", () -> sessions.pull(id));
    }

    /**
     * Expires the session if it has timed out. If both JVMs expired the session, the app's session listeners would be
     * called twice. To prevent that, this method first takes the session's turn.
     */
    private void endIfTimedOut(String id) throws IOException {
        StandardSession session = tomcat.find(id);
        long timeout = session == null ? 0 : session.getMaxInactiveInterval() * 1000L;
        if (timeout <= 0 || session.getIdleTimeInternal() < timeout || !sessions.turns.tryToBegin(id)) {
            return;
        }
        try {
            boolean isCurrent = pull(id) && sessions.replicas.containsKey(id) && !sessions.refused.containsKey(id);
            // Tomcat's isValid() expires a timed-out session as a side effect.
            if (isCurrent && !session.isValid()) {
                pull(id);
            }
        } finally {
            sessions.turns.end(id);
        }
    }
}
