package sessioncluster.library.jobs;

import java.time.Instant;
import java.util.concurrent.Future;
import org.springframework.core.task.TaskRejectedException;
import org.springframework.scheduling.TaskScheduler;
import sessioncluster.library.jobs.DueTimes.Owner;
import sessioncluster.library.support.Tasks;

/**
 * Decides whether a scheduled run of a job starts now, later or never.
 *
 * <p>A run that can't start yet is postponed, and holds no thread meanwhile. Spring's default scheduler has only one, so
 * a waiting run would delay the app's other jobs and its shutdown. Further runs that become due merge with the postponed
 * run, as they do while a job is running.
 */
final class Job {

    private enum Step { RUN, SKIP, POSTPONE }

    // Null until the app's scheduler has accepted the job.
    volatile Future<?> schedule;
    private final JobMethod method;
    // Null for a job with an interval.
    private final CronTimes times;
    private final TaskScheduler scheduler;
    private final Jobs jobs;
    private final JobTurn turn;
    // True until the postponed run has ended, so that no scheduled run overlaps it.
    private boolean isPostponed;
    private long due;

    Job(JobMethod method, CronTimes times, TaskScheduler scheduler, Jobs jobs) {
        this.method = method;
        this.times = times;
        this.scheduler = scheduler;
        this.jobs = jobs;
        turn = jobs.turnOf(method.name);
    }

    void onSchedule() {
        Step step;
        synchronized (this) {
            if (times != null) {
                due = times.current();
            }
            if (isPostponed) {
                return;
            }
            step = nextStep();
            isPostponed = step == Step.POSTPONE;
        }
        if (step == Step.RUN) {
            runAndEndTurn();
        } else if (step == Step.POSTPONE) {
            retryLater();
        }
    }

    private void retry() {
        Step step = schedule != null && schedule.isCancelled() ? Step.SKIP : nextStep();
        if (step == Step.POSTPONE) {
            retryLater();
            return;
        }
        try {
            if (step == Step.RUN) {
                runAndEndTurn();
            }
        } finally {
            endPostponement();
        }
    }

    private void retryLater() {
        try {
            scheduler.schedule(method.standIn(this::retry), Instant.now().plus(Tasks.IDLE_POLL_INTERVAL));
        } catch (TaskRejectedException shuttingDown) {
            endPostponement();
        }
    }

    private synchronized void endPostponement() {
        turn.stopWaiting();
        isPostponed = false;
    }

    /** Takes the job's turn if the result is RUN. */
    private synchronized Step nextStep() {
        Owner owner = times == null ? Owner.THIS_JVM : jobs.ownerOf(due);
        if (owner != Owner.THIS_JVM) {
            turn.stopWaiting();
            return owner == Owner.OTHER_JVM ? Step.SKIP : Step.POSTPONE;
        }
        return turn.tryToBegin() ? Step.RUN : Step.POSTPONE;
    }

    private void runAndEndTurn() {
        try {
            BackgroundRuns.runAsScheduled(method.task);
        } finally {
            turn.end();
        }
    }
}
