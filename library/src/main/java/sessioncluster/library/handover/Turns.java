package sessioncluster.library.handover;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import sessioncluster.library.support.Tasks;

/**
 * Locks sessions, so that only one of the server's two JVMs uses a given session at a time. A session's lock is called
 * its turn. The turn belongs to the whole JVM, so requests within that JVM don't block each other.
 *
 * <p>Each turn is a file lock on one byte of a shared file. If a JVM crashes, the kernel therefore releases its turns.
 */
final class Turns implements Closeable {

    private final FileChannel file;
    private final Map<String, FileLock> locks = new HashMap<>();
    private final Map<String, Integer> users = new HashMap<>();

    Turns(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    /** Takes the session's turn, or returns false if the other JVM has it. Call `end` once after each success. */
    synchronized boolean tryToBegin(String id) {
        if (locks.computeIfAbsent(id, this::tryToLock) == null) {
            return false;
        }
        users.merge(id, 1, Integer::sum);
        return true;
    }

    synchronized void end(String id) {
        if (users.merge(id, -1, Integer::sum) == 0) {
            users.remove(id);
            FileLock lock = locks.remove(id);
            if (lock.isValid()) {
                Tasks.attempt("unlock a session", lock::release);
            }
        }
    }

    synchronized boolean isHeldByOtherJvm(String id) {
        if (!tryToBegin(id)) {
            return true;
        }
        end(id);
        return false;
    }

    synchronized Set<String> own() {
        return new HashSet<>(locks.keySet());
    }

    @Override
    public synchronized void close() throws IOException {
        file.close();
    }

    private FileLock tryToLock(String id) {
        long position = id.chars().asLongStream().reduce(0, (hash, each) -> hash * 1_000_003 + each) >>> 2;
        try {
            return file.tryLock(position, 1, false);
        } catch (IOException | OverlappingFileLockException taken) {
            return null;
        }
    }
}
