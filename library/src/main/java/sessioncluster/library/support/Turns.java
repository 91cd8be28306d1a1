package sessioncluster.library.support;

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
 * Named locks, so that only one of the server's two JVMs uses a given session or runs a given job at a time. Such a lock
 * is called a turn. The turn belongs to the whole JVM, so threads within that JVM don't block each other.
 *
 * <p>Each turn is a file lock on one byte of a shared file. If a JVM crashes, the kernel therefore releases its turns.
 */
public final class Turns implements Closeable {

    private final FileChannel file;
    private final Map<String, FileLock> locks = new HashMap<>();
    private final Map<String, Integer> users = new HashMap<>();

    public Turns(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
    }

    /** Takes the turn, or returns false if the other JVM has it. Call `end` once after each success. */
    public synchronized boolean tryToBegin(String id) {
        if (locks.computeIfAbsent(id, this::tryToLock) == null) {
            return false;
        }
        users.merge(id, 1, Integer::sum);
        return true;
    }

    public synchronized void end(String id) {
        if (users.merge(id, -1, Integer::sum) == 0) {
            users.remove(id);
            FileLock lock = locks.remove(id);
            if (lock.isValid()) {
                Tasks.attempt("release a file lock", lock::release);
            }
        }
    }

    public synchronized boolean isHeldByOtherJvm(String id) {
        if (!tryToBegin(id)) {
            return true;
        }
        end(id);
        return false;
    }

    public synchronized Set<String> own() {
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
