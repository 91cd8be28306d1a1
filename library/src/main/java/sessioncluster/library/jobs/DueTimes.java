package sessioncluster.library.jobs;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Turns;

/**
 * Divides the due times of cron jobs between the server's two JVMs. A shared file has the latest time that a JVM has
 * claimed. A claim covers all jobs, so that a job whose name differs between two releases runs once too.
 */
final class DueTimes {

    enum Owner { THIS_JVM, OTHER_JVM, NOBODY_YET }

    private static final String TURN = "due times";
    // A claim this far in the future stems from a wrong clock, and would block all cron jobs until then.
    private static final long MOST_MILLISECONDS_AHEAD = 10_000;

    // Unlike a FileChannel, this class doesn't close the file if the app interrupts a job's thread.
    private final RandomAccessFile file;
    private final Turns turns;
    // This JVM's times are those after `ownAfter`, up to and including `ownUntil`.
    private long ownAfter;
    private long ownUntil;

    DueTimes(Path path, Turns turns) throws IOException {
        file = new RandomAccessFile(path.toFile(), "rw");
        this.turns = turns;
    }

    /** Returns which JVM runs the jobs of a due time. If no JVM has the time yet, an active JVM claims it. */
    synchronized Owner ownerOf(long due, boolean isActive) {
        if (ownAfter < due && due <= ownUntil) {
            return Owner.THIS_JVM;
        }
        if (!turns.tryToBegin(TURN)) {
            return Owner.NOBODY_YET;
        }
        try {
            long claimed = latestClaim();
            if (due <= claimed) {
                return Owner.OTHER_JVM;
            }
            if (!isActive) {
                return Owner.NOBODY_YET;
            }
            ownAfter = claimed == ownUntil ? ownAfter : claimed;
            ownUntil = due;
            // On a full disk, the jobs must still run.
            Tasks.attempt("record the due time of a cron job", () -> write(due));
            return Owner.THIS_JVM;
        } finally {
            turns.end(TURN);
        }
    }

    private long latestClaim() {
        try {
            file.seek(0);
            long claimed = file.readLong();
            return claimed > System.currentTimeMillis() + MOST_MILLISECONDS_AHEAD ? 0 : claimed;
        } catch (IOException empty) {
            return 0;
        }
    }

    private void write(long due) throws IOException {
        file.seek(0);
        file.writeLong(due);
    }
}
