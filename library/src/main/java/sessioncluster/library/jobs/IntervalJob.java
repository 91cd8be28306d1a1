package sessioncluster.library.jobs;

import java.time.Instant;
import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.core.task.TaskRejectedException;
import org.springframework.scheduling.TaskScheduler;
import sessioncluster.library.support.Tasks;

/**
 * A job with an interval, or only an initial delay. It runs in both JVMs, because it may fill a JVM's cache.
 *
 * <p>A run waits for the other JVM's run, and further runs merge with it. It holds no thread meanwhile, because Spring's
 * default scheduler has only one, which the app's other jobs and its shutdown need.
 */
final class IntervalJob implements Runnable {

    private final JobMethod method;
    private final JobTurn turn;
    private final TaskScheduler scheduler;
    // True until the waiting run has ended, so that no scheduled run overlaps it.
    private final AtomicBoolean isWaiting = new AtomicBoolean();

    IntervalJob(JobMethod method, JobTurn turn, TaskScheduler scheduler) {
        this.method = method;
        this.turn = turn;
        this.scheduler = scheduler;
    }

    @Override
    public void run() {
        if (isWaiting.get()) {
            return;
        }
        if (turn.tryToBegin()) {
            turn.endAfter(method::run);
        } else if (isWaiting.compareAndSet(false, true)) {
            retryLater();
        }
    }

    private void retry() {
        if (!turn.tryToBegin()) {
            retryLater();
            return;
        }
        try {
            turn.endAfter(method::run);
        } finally {
            isWaiting.set(false);
        }
    }

    private void retryLater() {
        try {
            scheduler.schedule(method.standIn(this::retry), Instant.now().plus(Tasks.IDLE_POLL_INTERVAL));
        } catch (TaskRejectedException shuttingDown) {
            turn.stopWaiting();
            isWaiting.set(false);
        }
    }
}
