package sessioncluster.library.jobs;

import java.time.Instant;
import java.util.Date;
import org.springframework.aop.support.AopUtils;
import org.springframework.scheduling.Trigger;
import sessioncluster.library.support.Types;

/** Finds the due time of a cron job's run, in Unix milliseconds. Spring doesn't tell a task that time. */
final class CronTimes {

    private final Trigger trigger;
    private long previous;
    private long next;

    CronTimes(Trigger trigger) {
        this.trigger = trigger;
    }

    /** Returns the trigger for the scheduler. Spring 5 asks it for a Date, and later versions for an Instant. */
    Trigger recordingTrigger() {
        return (Trigger) Types.implement(Trigger.class, (proxy, method, arguments) -> {
            Object result = AopUtils.invokeJoinpointUsingReflection(trigger, method, arguments);
            if (result instanceof Date) {
                record(((Date) result).getTime());
            } else if (result instanceof Instant) {
                record(((Instant) result).toEpochMilli());
            }
            return result;
        });
    }

    /**
     * Returns the due time of the run that is starting. The scheduler for virtual threads may already have asked for the
     * time after it, so the nearer of the last two times is the right one.
     */
    synchronized long current() {
        long now = System.currentTimeMillis();
        return next - now < now - previous ? next : previous;
    }

    private synchronized void record(long time) {
        previous = next;
        next = time;
    }
}
