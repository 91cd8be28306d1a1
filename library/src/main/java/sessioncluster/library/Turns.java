package sessioncluster.library;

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

/**
 * Ensures that only one of the server's two JVMs uses a session at a time. The right to use a session is called its
 * turn, and all requests in the same JVM share it. A turn is a lock on one byte of a file, so the kernel releases the
 * turns of a JVM that crashes.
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
