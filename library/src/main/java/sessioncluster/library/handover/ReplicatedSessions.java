package sessioncluster.library.handover;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.AppState;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.copying.Snapshot;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.memory.Visitors;
import sessioncluster.library.requests.ExtraThread;
import sessioncluster.library.requests.OpenRequests;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Turns;

/**
 * Lets the old and the new JVM serve the same sessions during a handover. The JVMs exchange the sessions through a
 * shared folder, which has one file per session.
 *
 * <p>Only the JVM that holds a session's turn (see Turns) uses the session, so changes never need merging. A JVM holds
 * the turn while it has an open request for the session. The JVM keeps the turn afterwards if it couldn't write all of
 * the session's data to the file.
 *
 * <p>When a request arrives, the JVM acquires the turn and loads the session's file. If either step fails, the JVM
 * forwards the request to the other JVM.
 */
public final class ReplicatedSessions {

    enum Moment { IN_REQUEST, AFTER_REQUEST }

    /** A version of a session's file that this JVM can't use. */
    static final class Refusal {
        final long version;
        final String reason;

        Refusal(long version, String reason) {
            this.version = version;
            this.reason = reason;
        }
    }

    // How long a request waits for the turn before it is forwarded. The other JVM usually releases the turn sooner, so
    // most requests are served by the JVM that nginx has chosen.
    private static final Duration FORWARDING_DELAY = Duration.ofMillis(100);
    // How many times a request may be forwarded. Once isn't always enough, because the turn may pass back to the
    // forwarding JVM while the request is in transit.
    private static final int MAX_FORWARDING_HOPS = 3;
    // How long a request waits at most while its session is being written or loaded.
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(10);
    private static final Duration PAUSE = Duration.ofMillis(1);
    private static final int LOCK_COUNT = 1024;
    // The estimated heap per byte of a session's file. Small objects need several times their serialized size.
    private static final int HEAP_PER_BYTE = 8;
    private static final int OUT_OF_MEMORY_EXIT_CODE = 3;

    final TomcatSessions tomcat;
    final SessionFolder folder;
    final Turns turns;
    public final HandoverPeer other;
    final Map<String, Replica> replicas = new ConcurrentHashMap<>();
    // The sessions whose files are incomplete. This JVM keeps the turn of these sessions between requests. Maps each
    // session ID to the reason why the session can't move, or to "" if the write has merely been postponed.
    final Map<String, String> pinned = new ConcurrentHashMap<>();
    final Map<String, Refusal> refused = new ConcurrentHashMap<>();
    // The IDs of the sessions that have ended, because they didn't arrive whole from the other JVM.
    final Set<String> lost = ConcurrentHashMap.newKeySet();
    // The IDs of test sessions, whose loss doesn't count.
    final Set<String> tests = ConcurrentHashMap.newKeySet();
    // The objects that the app holds outside its sessions, for example in a bean's field. A session that refers to such
    // an object can't move, because the other JVM would get a separate copy. `HandoverPhases.writeAll` updates this field.
    volatile AppState appState = AppState.UNKNOWN;
    // Whether this JVM also serves the other JVM's sessions. False in the handover's first two phases, `copy` and
    // `rehearse`, which only test whether the sessions can move.
    volatile boolean takesOthers;
    volatile boolean isClosed;

    private final Lock[] locks = Stream.generate(ReentrantLock::new).limit(LOCK_COUNT).toArray(Lock[]::new);

    ReplicatedSessions(TomcatSessions tomcat, SessionFolder folder, Turns turns, HandoverPeer other) {
        this.tomcat = tomcat;
        this.folder = folder;
        this.turns = turns;
        this.other = other;
    }

    /**
     * Waits for the session's turn, loads the session's changes, and registers the request as open. Returns null if the
     * request has been forwarded to the other JVM instead. `hops` is how often the request was forwarded before.
     */
    public OpenRequests.Open admit(Request request, int hops) throws IOException {
        String id = request.getRequestedSessionId();
        boolean hasTurn = false;
        boolean mayForward = hops < MAX_FORWARDING_HOPS && request.getHeader("Upgrade") == null;
        long forwardAt = System.nanoTime() + FORWARDING_DELAY.toNanos();
        while (SessionFolder.isUsableId(id) && !isClosed && !(hasTurn = tryToTake(id, hops >= MAX_FORWARDING_HOPS))) {
            if (refused.containsKey(id) || System.nanoTime() - forwardAt > 0) {
                if (mayForward && takesOthers && ExtraThread.during(request, () -> other.answers(request, hops))) {
                    return null;
                }
                LockSupport.parkNanos(FORWARDING_DELAY.toNanos());
            }
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        try {
            OpenRequests.Open open = tomcat.requests.begin(request);
            track(open).hold(id);
            track(open).writeBeforeResponse();
            return open;
        } finally {
            if (hasTurn) {
                turns.end(id);
            }
        }
    }

    /**
     * Returns the object that holds the turns for a request, or null if the request has ended. The object is created on
     * first use, because a handover may begin after the request has arrived.
     */
    public TurnHolder track(OpenRequests.Open open) {
        return (TurnHolder) open.attach(this, () -> new TurnHolder(this, open));
    }

    /** Updates a session from its file, if this JVM can load the file completely. */
    void pull(String id) throws IOException {
        exclusively(id, () -> refresh(id, false));
    }

    /** Loads a session that the other JVM can no longer serve. The session ends unless it arrives whole. */
    void loadOrEnd(String id) throws IOException {
        exclusively(id, () -> {
            refresh(id, true);
            if (isOutdated(id) || refused.containsKey(id)) {
                lose(id);
            }
        });
    }

    /** Ends a session whose latest state this JVM can't get. Its visitor gets a new session. */
    void lose(String id) throws IOException {
        Optional.ofNullable(refused.get(id)).ifPresent(refusal -> Tasks.logOnce("a session ends, because " + refusal.reason));
        if (replicas.containsKey(id) && tomcat.visitors.isTest(replicas.get(id).session)) {
            tests.add(id);
        }
        drop(id);
        lost.add(id);
        folder.end(id);
    }

    /**
     * Writes a session's changes to its file. If the session has ended, records the end in the shared folder instead.
     * `own` is the request that calls this method. That request must hold the session's turn.
     */
    void push(String id, OpenRequests.Open own, Moment moment) throws IOException {
        exclusively(id, () -> {
            Replica replica = replicaToWrite(id);
            if (replica == null) {
                return;
            }
            StandardSession session = replica.session;
            Map<String, Object> values = Packing.attributesOf(session);
            // An attribute that is an HttpSessionActivationListener must be passivated before it is serialized, which
            // isn't safe while the app uses it. So such a session is written only after its last open request.
            boolean hasListener = Packing.hasListener(values.values());
            try {
                boolean isWritten = (moment == Moment.AFTER_REQUEST || !hasListener) && tomcat.requests.runIfAlone(own, session, deadline(),
                        () -> write(id, replica, Packing.ofIdle(tomcat.copying, appState, session, Packing.Limit.NONE)));
                if (!isWritten && hasListener) {
                    throw new Packing.PostponedException();
                } else if (!isWritten) {
                    write(id, replica, new Packing(tomcat.copying, appState, session, values, Packing.Limit.NO_LOCKS));
                }
            } catch (Packing.PostponedException later) {
                if (moment == Moment.AFTER_REQUEST) {
                    postpone(id);
                }
            }
        });
    }

    /** Like `push`, but called outside a request. Skips a session that the other JVM has changed or is using. */
    void pushIfIdle(String id, Consumer<Packing> observer) throws IOException {
        if (!turns.tryToBegin(id)) {
            return;
        }
        try {
            exclusively(id, () -> {
                Replica replica = replicaToWrite(id);
                if (replica != null && (!replica.hasFile() || replica.hasVersion(folder.version(id).orElse(0)))) {
                    writeIfIdle(id, replica, observer);
                }
            });
        } finally {
            turns.end(id);
        }
    }

    boolean hasEndedHere(String id) throws IOException {
        return tomcat.find(id) == null || tomcat.logins.isExpired(id);
    }

    /** Removes a session from this JVM without expiring it, because it continues or has ended in the other JVM. */
    void drop(String id) {
        refused.remove(id);
        unpin(id);
        Optional.ofNullable(replicas.remove(id)).ifPresent(replica -> {
            tomcat.manager.remove(replica.session);
            replica.session.passivate();
            tomcat.visitors.forget(replica.session);
            tomcat.logins.forget(id);
        });
    }

    private boolean tryToTake(String id, boolean isLastResort) {
        if (!turns.tryToBegin(id)) {
            return false;
        }
        Tasks.attempt("load a session", () -> exclusively(id, () -> {
            refresh(id, false);
            if (isOutdated(id)) {
                lose(id);
            }
        }));
        // Serve the request if this JVM has accepted the session's file. While forwarding is off (`!takesOthers`), also
        // serve a test session whose file was refused. Otherwise the kit's test request would keep waiting in `admit`.
        if (!refused.containsKey(id) || (!takesOthers && folder.isKeptTest(id))) {
            return true;
        } else if (!isLastResort && other.isRunning()) {
            // This JVM can't use the file. Release the turn, so that `admit` can forward the request or retry.
            turns.end(id);
            return false;
        }
        Tasks.attempt("load a session", () -> loadOrEnd(id));
        return true;
    }

    /** Returns, only once, whether the other JVM has stopped before it could write the session's last changes. */
    private boolean isOutdated(String id) {
        return !pinned.containsKey(id) && folder.unmarkOutdated(id);
    }

    /**
     * Returns the Replica (this JVM's instance of the session) to write, or null if the session must not be written. If
     * the session has ended in this JVM, this method also records the end in the folder.
     */
    private Replica replicaToWrite(String id) throws IOException {
        if (endIfEndedHere(id)) {
            return null;
        }
        StandardSession session = tomcat.find(id);
        if (session == null || tomcat.visitors.staysBehind(session) || tomcat.logins.isExpired(id)) {
            return null;
        }
        if (tomcat.visitors.isKept(session)) {
            folder.markKept(id, tomcat.visitors.travelOf(session));
        }
        return replicas.computeIfAbsent(id, any -> new Replica(tomcat, session, false));
    }

    private boolean endIfEndedHere(String id) throws IOException {
        if (!replicas.containsKey(id) || !hasEndedHere(id)) {
            return false;
        }
        folder.end(id);
        replicas.remove(id);
        refused.remove(id);
        unpin(id);
        return true;
    }

    private void writeIfIdle(String id, Replica replica, Consumer<Packing> observer) throws IOException {
        try {
            boolean isWritten = tomcat.requests.runIfIdle(replica.session, deadline(), () -> {
                Packing packing = Packing.ofIdle(tomcat.copying, appState, replica.session, Packing.Limit.NONE);
                observer.accept(packing);
                write(id, replica, packing);
            });
            if (isWritten) {
                return;
            }
        } catch (Packing.PostponedException changing) {
            // One of the app's threads is modifying the session.
        }
        if (!replica.hasFile()) {
            pin(id, pinned.getOrDefault(id, ""));
        }
    }

    private void write(String id, Replica replica, Packing packing) throws IOException {
        String obstacle = packing.obstacle().or(() -> replica.sharedObject).map(Obstacle::getMessage).orElse("");
        long accessed = replica.session.getThisAccessedTimeInternal();
        try {
            if (!replica.saveChanges(packing, obstacle, content -> folder.write(id, content, accessed))) {
                folder.touch(id, accessed);
            }
        } catch (IOException failure) {
            // Delete the file, which is now outdated. The visitor may have just logged out, and the other JVM must not
            // restore the login from the file. The session's next request retries the write.
            pin(id, Obstacle.fullDisk().getMessage());
            replica.forgetFile();
            folder.delete(id);
            throw failure;
        }
        if (pinned.containsKey(id)) {
            folder.unmarkOutdated(id);
        }
        if (obstacle.isEmpty()) {
            unpin(id);
        } else {
            pin(id, obstacle);
        }
        // With Spring Security's maximumSessions, a login may have expired the user's other sessions. Record their end
        // in the folder, so that the other JVM stops serving them too.
        for (String displaced : tomcat.logins.expiredOfSameUser(id)) {
            folder.end(displaced);
            replicas.remove(displaced);
            unpin(displaced);
        }
    }

    private void postpone(String id) throws IOException {
        pin(id, pinned.getOrDefault(id, ""));
        folder.markOutdated(id);
    }

    /** Keeps the session's turn in this JVM until `unpin`. The caller must hold the turn. */
    private void pin(String id, String obstacle) {
        if (pinned.put(id, obstacle) == null && !turns.tryToBegin(id)) {
            pinned.remove(id);
        }
    }

    private void unpin(String id) {
        if (pinned.remove(id) != null) {
            turns.end(id);
        }
    }

    private void refresh(String id, boolean isLastChance) throws IOException {
        if (endIfEndedHere(id)) {
            return;
        }
        Replica replica = replicas.get(id);
        if (replica == null ? tomcat.find(id) != null : !replica.hasFile()) {
            return;
        }
        if (replica != null && tomcat.visitors.isTest(replica.session)) {
            folder.keptAs(id).ifPresent(travel -> tomcat.visitors.change(replica.session, travel));
        }
        OptionalLong version = folder.version(id);
        Refusal refusal = refused.get(id);
        if (version.isEmpty()) {
            drop(id);
        } else if (replica != null && replica.hasVersion(version.getAsLong())) {
            replica.noteAccess(folder.accessed(id));
        } else if (isLastChance || refusal == null || refusal.version != version.getAsLong()) {
            try {
                load(id, replica, isLastChance, version.getAsLong());
            } catch (Obstacle obstacle) {
                refused.put(id, new Refusal(version.getAsLong(), obstacle.getMessage()));
            } catch (FileNotFoundException ended) {
                if (folder.version(id).isPresent()) {
                    throw ended;
                }
                // The file has just been deleted, because the session has ended in the other JVM.
                drop(id);
            }
        }
    }

    private void load(String id, Replica known, boolean isLastChance, long version) throws IOException {
        if (known == null && !isLastChance) {
            tomcat.copying.heap.requireBesidesReserve(folder.size(id) * HEAP_PER_BYTE);
        } else {
            tomcat.copying.heap.require(folder.size(id) * HEAP_PER_BYTE);
        }
        Snapshot stored = folder.read(id);
        if (stored.isTest) {
            tests.add(id);
        }
        if (!stored.obstacle.isEmpty()) {
            refused.put(id, new Refusal(version, stored.obstacle));
            return;
        }
        Replica replica = known == null ? new Replica(tomcat, emptySession(id, stored), true) : known;
        if (stored.isTest) {
            tomcat.visitors.addTest(replica.session, folder.keptAs(id).orElse(Visitors.Travel.NEVER));
        }
        replica.noteAccess(folder.accessed(id));
        try {
            replica.load(stored);
            replicas.put(id, replica);
        } finally {
            if (!replicas.containsKey(id)) {
                tomcat.manager.remove(replica.session);
                tomcat.visitors.forget(replica.session);
            }
        }
        refused.remove(id);
        tomcat.logins.register(replica.session);
    }

    private StandardSession emptySession(String id, Snapshot stored) {
        StandardSession session = (StandardSession) tomcat.manager.createEmptySession();
        session.setValid(true);
        session.setCreationTime(stored.created);
        session.setId(id, false);
        return session;
    }

    private static long deadline() {
        return System.nanoTime() + LONGEST_WAIT.toNanos();
    }

    /**
     * Runs the work under a lock that keeps this JVM's other threads from loading or writing the same session.
     *
     * <p>The wait for the lock times out, to break a possible deadlock. The calling thread may hold a monitor, because
     * it is inside one of the app's synchronized blocks. Meanwhile, the thread that holds the lock may be waiting for
     * that monitor in order to serialize the session.
     */
    private void exclusively(String id, OpenRequests.Work<IOException> work) throws IOException {
        Lock lock = locks[Math.floorMod(id.hashCode(), LOCK_COUNT)];
        long deadline = deadline();
        while (!lock.tryLock()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException("another thread is still serializing the session");
            }
            LockSupport.parkNanos(PAUSE.toNanos() / 10);
        }
        try {
            if (!isClosed) {
                work.run();
            }
        } catch (IOException failure) {
            // Ignore the failure if the folder is gone, because the handover has then ended.
            if (folder.exists()) {
                throw failure;
            }
        } catch (OutOfMemoryError failure) {
            crash();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Ends the JVM before it sends the response. A session and its file may differ now, so the other JVM could undo a
     * change that the visitor has seen, such as a logout. A handover is safe against a crash.
     */
    private static void crash() {
        try {
            Tasks.say("the JVM exits, because it has run out of memory while it handed a session over");
        } finally {
            Runtime.getRuntime().halt(OUT_OF_MEMORY_EXIT_CODE);
        }
    }
}
