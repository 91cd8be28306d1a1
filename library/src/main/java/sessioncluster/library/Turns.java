package sessioncluster.library;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets one JVM at a time use a session, with any number of requests. The kernel frees the locks of a JVM that crashes.
 *
 * <p>A session has two bytes in the lock file. A JVM locks the first while it waits for the second, so that further
 * requests in the other JVM can't keep it out.
 */
final class Turns implements Closeable {

    // The longest that a request keeps its turn. After twice that, the other JVM is taken for frozen.
    static final Duration LONGEST = Duration.ofSeconds(5);

    private static final Duration PAUSE = Duration.ofMillis(1);

    private final FileChannel file;
    private final Map<String, Gate> gates = new HashMap<>();

    Turns(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    Turn take(String id) {
        Turn turn = new Turn(id);
        long deadline = System.nanoTime() + 2 * LONGEST.toNanos();
        while (!turn.tryToBegin() && System.nanoTime() - deadline < 0 && file.isOpen()) {
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        return turn;
    }

    Optional<Turn> takeIfFree(String id) {
        Turn turn = new Turn(id);
        if (turn.tryToBegin()) {
            return Optional.of(turn);
        }
        turn.end();
        return Optional.empty();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    private FileLock tryToLock(long position) {
        try {
            return file.tryLock(position, 1, false);
        } catch (IOException | OverlappingFileLockException taken) {
            return null;
        }
    }

    private static void release(FileLock lock) {
        if (lock != null && lock.isValid()) {
            Tasks.attempt("unlock a session", lock::release);
        }
    }

    /** A session's locks, for as long as a thread of this JVM has its turn or waits for one. */
    private static final class Gate {
        private final long position;
        private FileLock waiting;
        private FileLock using;
        private int turns;
        private int begun;

        Gate(String id) {
            position = id.chars().asLongStream().reduce(0, (hash, each) -> hash * 1_000_003 + each) >>> 3 << 1;
        }
    }

    final class Turn {
        final String id;

        private final Gate gate;
        private boolean hasBegun;
        private boolean hasEnded;

        private Turn(String id) {
            this.id = id;
            synchronized (gates) {
                gate = gates.computeIfAbsent(id, Gate::new);
                gate.turns++;
            }
        }

        /** Returns a turn that doesn't end with this one. It waits only if this one is over. */
        Turn another() {
            synchronized (gates) {
                if (!hasEnded) {
                    Turn turn = new Turn(id);
                    turn.begin();
                    return turn;
                }
            }
            return take(id);
        }

        void end() {
            synchronized (gates) {
                if (hasEnded) {
                    return;
                }
                hasEnded = true;
                if (hasBegun && --gate.begun == 0) {
                    release(gate.using);
                    gate.using = null;
                }
                if (--gate.turns == 0) {
                    release(gate.waiting);
                    gates.remove(id);
                }
            }
        }

        private boolean tryToBegin() {
            synchronized (gates) {
                if (gate.waiting == null) {
                    gate.waiting = tryToLock(gate.position);
                }
                if (gate.waiting != null && gate.using == null) {
                    gate.using = tryToLock(gate.position + 1);
                }
                if (gate.waiting != null && gate.using != null) {
                    release(gate.waiting);
                    gate.waiting = null;
                    begin();
                }
                return hasBegun;
            }
        }

        private void begin() {
            hasBegun = true;
            gate.begun++;
        }
    }
}
