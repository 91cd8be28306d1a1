package sessioncluster.library.jobs;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Date;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/**
 * A job with a cron expression. Each run starts at once or not at all. A late run would get past a lock for the whole
 * site, such as ShedLock's, which another server has released by then.
 */
final class CronJob implements Runnable {

    // The scheduler's timer may fire slightly before the clock shows the due time.
    private static final long EARLY_MILLISECONDS = 100;

    private final JobMethod method;
    private final JobTurn turn;
    private final Trigger trigger;
    private final DueTimes dueTimes;
    private long next;

    CronJob(JobMethod method, JobTurn turn, Trigger trigger, DueTimes dueTimes) {
        this.method = method;
        this.turn = turn;
        this.trigger = trigger;
        this.dueTimes = dueTimes;
        next = timeAfter(System.currentTimeMillis());
    }

    @Override
    public void run() {
        if (!dueTimes.claim(dueTime())) {
            return;
        }
        if (turn.tryToBegin()) {
            turn.endAfter(method::run);
        } else {
            // The job still runs in the other JVM. Spring also skips the times that pass during a run.
            turn.stopWaiting();
        }
    }

    /** Returns the due time of the run that is starting, which Spring doesn't tell a task. It is now if none has come. */
    private synchronized long dueTime() {
        long now = System.currentTimeMillis();
        long due = now;
        while (next <= now + EARLY_MILLISECONDS) {
            due = next;
            next = timeAfter(due);
        }
        return due;
    }

    private long timeAfter(long time) {
        Clock clock = Clock.fixed(Instant.ofEpochMilli(time), ZoneId.systemDefault());
        Date found = trigger.nextExecutionTime(new SimpleTriggerContext(clock));
        return found == null ? Long.MAX_VALUE : found.getTime();
    }
}
