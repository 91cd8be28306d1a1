package sessioncluster.library.jobs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Turns;

/** The files through which the jobs of this JVM agree with those of the server's other JVM. */
public final class Jobs {

    final Slot slot;
    private volatile Turns turns;
    private volatile DueTimes dueTimes;

    public Jobs(Slot slot) {
        this.slot = slot;
    }

    /**
     * Opens the files for the first job. They stay open, because closing a file releases its locks, and because the
     * folder changes its owner if the next release runs as another user.
     */
    synchronized void openFiles() throws IOException {
        if (dueTimes == null) {
            Path folder = Files.createDirectories(slot.sharedFolder().resolve("jobs"));
            turns = new Turns(folder.resolve("turns.lock"));
            dueTimes = new DueTimes(folder.resolve("due"), turns);
        }
    }

    JobTurn turnOf(String job) {
        return new JobTurn(turns, job);
    }

    /** Keeps a job's turn, which this JVM has, beyond the end of the job's task. Returns the action that ends it. */
    Runnable extendTurn(String job) {
        return turns.tryToBegin(job) ? () -> turns.end(job) : () -> { };
    }

    DueTimes.Owner ownerOf(long due) {
        return dueTimes.ownerOf(due, slot.isActive());
    }
}
