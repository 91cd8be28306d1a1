package sessioncluster.library;

import java.io.IOException;
import java.io.InputStream;
import java.util.ConcurrentModificationException;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.apache.catalina.Manager;
import org.apache.catalina.session.StandardSession;

/** Keeps each of Tomcat's sessions equal to its file, while two JVMs share them. */
final class SharedSessions {

    private interface Work {
        void run() throws IOException;
    }

    private static final int LOCKS = 1024;
    private static final int ATTEMPTS = 20;
    private static final long PAUSE_NANOSECONDS = 100_000;

    final SessionFolder folder;
    final Turns turns;
    final Map<String, Replica> replicas = new ConcurrentHashMap<>();
    // The sessions whose file this release can't read.
    final Set<String> unreadable = ConcurrentHashMap.newKeySet();
    // Until the rehearsal has passed, the JVM only writes its own sessions.
    volatile boolean takesOthers;
    volatile boolean isClosed;

    private final Manager manager;
    private final Slot slot;
    private final Lock[] locks = Stream.generate(ReentrantLock::new).limit(LOCKS).toArray(Lock[]::new);

    SharedSessions(Manager manager, Slot slot, SessionFolder folder, Turns turns) {
        this.manager = manager;
        this.slot = slot;
        this.folder = folder;
        this.turns = turns;
    }

    /** Brings a session up to date. If this release can't read it, the other one may still serve it. */
    void pull(String id) throws IOException {
        exclusively(id, () -> refresh(id));
    }

    /** The same for a request, which must not get an outdated session. */
    void pullOrEnd(String id) throws IOException {
        exclusively(id, () -> {
            refresh(id);
            if (unreadable.contains(id)) {
                drop(id);
                folder.end(id);
            }
        });
    }

    /** Writes a session's changes, or its end. The caller has the session's turn. */
    void push(String id) throws IOException {
        exclusively(id, () -> {
            refresh(id);
            StandardSession session = (StandardSession) manager.findSession(id);
            if (session != null && !unreadable.contains(id) && !slot.visitors.isTest(session)) {
                save(id, replicas.computeIfAbsent(id, any -> new Replica(session)));
            }
        });
    }

    boolean hasEndedHere(String id) throws IOException {
        return manager.findSession(id) == null || slot.logins.isExpired(id);
    }

    Snapshot read(String id) throws IOException {
        try (InputStream file = folder.open(id)) {
            return Snapshot.read(file, manager.getContext().getLoader().getClassLoader());
        }
    }

    /** Forgets a session without telling the app's listeners: it lives on, or has ended, in the other JVM. */
    void drop(String id) {
        Optional.ofNullable(replicas.remove(id)).ifPresent(replica -> {
            manager.remove(replica.session);
            slot.logins.forget(id);
        });
    }

    private void refresh(String id) throws IOException {
        Replica replica = replicas.get(id);
        if (replica != null && hasEndedHere(id)) {
            folder.end(id);
            replicas.remove(id);
            return;
        }
        boolean isOnlyHere = replica == null ? manager.findSession(id) != null : !replica.hasFile();
        if (isOnlyHere || (replica == null && !takesOthers)) {
            return;
        }
        OptionalLong version = folder.version(id);
        if (version.isEmpty()) {
            drop(id);
        } else if (replica == null || !replica.hasVersion(version.getAsLong())) {
            load(id, replica);
        } else {
            replica.noteAccess(folder.accessed(id));
        }
    }

    private void load(String id, Replica known) throws IOException {
        Snapshot stored;
        try {
            stored = read(id);
            unreadable.remove(id);
        } catch (Snapshot.UnreadableException failure) {
            Tasks.sayOnce(failure.getMessage());
            unreadable.add(id);
            return;
        }
        stored.problem.ifPresent(Tasks::sayOnce);
        Replica replica = known == null ? new Replica(emptySession(id, stored.created)) : known;
        replica.noteAccess(folder.accessed(id));
        replica.load(stored);
        replicas.put(id, replica);
        slot.logins.register(replica.session);
    }

    private StandardSession emptySession(String id, long created) {
        StandardSession session = (StandardSession) manager.createEmptySession();
        session.setValid(true);
        session.setCreationTime(created);
        session.setId(id, false);
        return session;
    }

    private void save(String id, Replica replica) throws IOException {
        long accessed = replica.session.getThisAccessedTimeInternal();
        try {
            if (!replica.saveChanges(content -> folder.write(id, content, accessed))) {
                folder.touch(id, accessed);
                return;
            }
        } catch (IOException failure) {
            // An outdated file could undo a logout. The session's next request tries again.
            replicas.remove(id);
            folder.delete(id);
            throw failure;
        }
        // A login may have displaced the user's other sessions.
        for (String displaced : slot.logins.expiredOfSameUser(id)) {
            folder.end(displaced);
            replicas.remove(displaced);
        }
    }

    /** The wait is limited, because this thread may hold a monitor of the app that a serialization needs. */
    private void exclusively(String id, Work work) throws IOException {
        Lock lock = locks[Math.floorMod(id.hashCode(), LOCKS)];
        long deadline = System.nanoTime() + Turns.LONGEST.toNanos();
        while (!lock.tryLock()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException("another thread is still serializing the session");
            }
            LockSupport.parkNanos(PAUSE_NANOSECONDS);
        }
        try {
            untilUndisturbed(work);
        } catch (IOException failure) {
            // The handover may just have ended.
            if (folder.exists()) {
                throw failure;
            }
        } finally {
            lock.unlock();
        }
    }

    private void untilUndisturbed(Work work) throws IOException {
        for (int attempt = 1; !isClosed; attempt++) {
            try {
                work.run();
                return;
            } catch (ConcurrentModificationException changing) {
                if (attempt == ATTEMPTS) {
                    throw changing;
                }
                LockSupport.parkNanos(attempt * PAUSE_NANOSECONDS);
            }
        }
    }
}
