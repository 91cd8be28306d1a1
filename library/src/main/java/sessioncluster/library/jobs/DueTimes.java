package sessioncluster.library.jobs;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Turns;

/**
 * Divides the due times of cron jobs between the server's two JVMs. A claim covers all jobs, so that a job whose name
 * differs between two releases runs once too.
 *
 * <p>The inactive JVM declines a time. At a cutover, each JVM may be inactive when it asks, so the second one to ask
 * takes a time that the first has declined.
 */
final class DueTimes {

    private static final String TURN = "due times";
    // The positions in the shared file of the latest time that a JVM has claimed, and that a JVM has declined.
    private static final int CLAIMED = 0;
    private static final int DECLINED = Long.BYTES;
    // A time this far in the future stems from a wrong clock, and would block all cron jobs until then.
    private static final long MOST_MILLISECONDS_AHEAD = 10_000;
    private static final long MOST_WAIT_NANOSECONDS = 1_000_000_000;

    // Unlike a FileChannel, this class doesn't close the file if the app interrupts a job's thread.
    private final RandomAccessFile file;
    private final Turns turns;
    private final BooleanSupplier isInactive;
    // This JVM's times are those after `ownAfter`, up to and including `ownUntil`.
    private long ownAfter;
    private long ownUntil;
    private long lastDeclined;

    DueTimes(Path path, Turns turns, BooleanSupplier isInactive) throws IOException {
        file = new RandomAccessFile(path.toFile(), "rw");
        this.turns = turns;
        this.isInactive = isInactive;
    }

    /** Returns whether this JVM runs the jobs of a due time, in Unix milliseconds. */
    synchronized boolean claim(long due) {
        if (ownAfter < due && due <= ownUntil) {
            return true;
        }
        long start = System.nanoTime();
        while (!turns.tryToBegin(TURN)) {
            // The other JVM needs the file for microseconds, unless it is frozen.
            if (System.nanoTime() - start > MOST_WAIT_NANOSECONDS) {
                return !isInactive.getAsBoolean();
            }
            LockSupport.parkNanos(MOST_WAIT_NANOSECONDS / 1000);
        }
        try {
            return claimInFile(due);
        } finally {
            turns.end(TURN);
        }
    }

    private boolean claimInFile(long due) {
        long claimed = read(CLAIMED);
        if (due <= claimed || due == lastDeclined) {
            return false;
        }
        boolean hasOtherDeclined = lastDeclined < due && due <= read(DECLINED);
        if (isInactive.getAsBoolean() && !hasOtherDeclined) {
            lastDeclined = Math.max(lastDeclined, due);
            write(DECLINED, lastDeclined);
            return false;
        }
        ownAfter = claimed == ownUntil ? ownAfter : claimed;
        ownUntil = due;
        write(CLAIMED, due);
        return true;
    }

    private long read(int position) {
        try {
            file.seek(position);
            long time = file.readLong();
            return time > System.currentTimeMillis() + MOST_MILLISECONDS_AHEAD ? 0 : time;
        } catch (IOException empty) {
            return 0;
        }
    }

    /** On a full disk, the jobs must still run. */
    private void write(int position, long time) {
        Tasks.attempt("record the due time of a cron job", () -> {
            file.seek(position);
            file.writeLong(time);
        });
    }
}
