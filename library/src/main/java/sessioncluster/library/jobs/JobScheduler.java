package sessioncluster.library.jobs;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.concurrent.Future;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import sessioncluster.library.slot.Hook;
import sessioncluster.library.support.Types;

/** Passes each call on to the app's scheduler, with a Job in place of a @Scheduled method. */
final class JobScheduler implements InvocationHandler {

    private static final String SHEDLOCK_ADVISOR = "proxyScheduledLockAopBeanPostProcessor";

    private final TaskScheduler scheduler;
    private final Jobs jobs;
    private final BeanFactory beans;

    private JobScheduler(TaskScheduler scheduler, Jobs jobs, BeanFactory beans) {
        this.scheduler = scheduler;
        this.jobs = jobs;
        this.beans = beans;
    }

    /** Returns a proxy, because the methods of TaskScheduler differ between Spring's versions. */
    static TaskScheduler around(TaskScheduler scheduler, Jobs jobs, BeanFactory beans) {
        return (TaskScheduler) Types.implement(TaskScheduler.class, new JobScheduler(scheduler, jobs, beans));
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (!method.getName().startsWith("schedule")) {
            return AopUtils.invokeJoinpointUsingReflection(scheduler, method, arguments);
        }
        Job[] job = {null};
        jobs.slot.install(Hook.JOBS, () -> job[0] = putJobInto(arguments));
        Object future = AopUtils.invokeJoinpointUsingReflection(scheduler, method, arguments);
        if (job[0] != null) {
            job[0].schedule = (Future<?>) future;
        }
        return future;
    }

    /** Replaces the task and its trigger in the arguments. Returns null if the task is to run as it is. */
    private Job putJobInto(Object[] arguments) throws Exception {
        Optional<JobMethod> found = JobMethod.in((Runnable) arguments[0]).filter(each -> !isLeftToShedLock(each));
        if (found.isEmpty()) {
            return null;
        }
        jobs.openFiles();
        JobMethod method = found.get();
        CronTimes times = arguments[1] instanceof Trigger ? new CronTimes((Trigger) arguments[1]) : null;
        Job job = new Job(method, times, scheduler, jobs);
        method.holdTurnInBackground(jobs);
        arguments[0] = method.standIn(job::onSchedule);
        if (times != null) {
            arguments[1] = times.recordingTrigger();
        }
        return job;
    }

    /**
     * In its mode PROXY_SCHEDULER, ShedLock takes its lock outside the task. A JVM that skips a run would then keep the
     * active JVM from running it.
     */
    private boolean isLeftToShedLock(JobMethod method) {
        return method.hasShedLock() && beans.containsBean(SHEDLOCK_ADVISOR)
                && beans.getType(SHEDLOCK_ADVISOR).getSimpleName().startsWith("SchedulerProxy");
    }
}
