package sessioncluster.library.jobs;

import java.lang.reflect.Method;
import java.util.Optional;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import org.springframework.util.ClassUtils;
import sessioncluster.library.support.Types;

/** A @Scheduled method, and the task through which Spring calls it. */
final class JobMethod {

    // Spring 6.2 and later wrap each task in this class.
    private static final String TRACKING = "org.springframework.scheduling.config.Task$OutcomeTrackingRunnable";
    // The task for a method that returns a Publisher, or a suspending function in Kotlin.
    private static final String REACTIVE =
            "org.springframework.scheduling.annotation.ScheduledAnnotationReactiveSupport$SubscribingRunnable";
    private static final String SHEDLOCK = "net.javacrumbs.shedlock.spring.annotation.SchedulerLock";

    // The class and the method, which identify the job in both JVMs.
    final String name;
    final Runnable task;
    private final Object target;
    private final Method method;

    private JobMethod(String name, Runnable task, Object target, Method method) {
        this.name = name;
        this.task = task;
        this.target = target;
        this.method = method;
    }

    /** Returns the @Scheduled method that a task calls, if any. Tasks that the app registers in code have none. */
    static Optional<JobMethod> in(Runnable task) throws NoSuchMethodException {
        Object inner = task.getClass().getName().equals(TRACKING) ? Types.field(task, "runnable") : task;
        if (inner.getClass().getName().equals(REACTIVE)) {
            return Optional.of(new JobMethod(inner.toString(), task, inner, Runnable.class.getMethod("run")));
        }
        if (!(inner instanceof ScheduledMethodRunnable)) {
            return Optional.empty();
        }
        ScheduledMethodRunnable call = (ScheduledMethodRunnable) inner;
        return Optional.of(new JobMethod(call.toString(), task, call.getTarget(), call.getMethod()))
                .filter(each -> each.has(Scheduled.class.getName()) || each.has(Schedules.class.getName()));
    }

    boolean hasShedLock() {
        return has(SHEDLOCK);
    }

    /** If the method's work continues after its task has returned, lets that work hold the job's turn. */
    void holdTurnInBackground(Jobs jobs) throws ReflectiveOperationException {
        if (target.getClass().getName().equals(REACTIVE)) {
            BackgroundRuns.holdTurnDuringSubscription(target, () -> jobs.extendTurn(name));
        } else {
            BackgroundRuns.holdTurnDuringAsyncCall(target, method, () -> jobs.extendTurn(name));
        }
    }

    /** Returns a task that does `work`, and that a scheduler takes for this method's task. */
    Runnable standIn(Runnable work) {
        return new StandIn(work);
    }

    private boolean has(String annotation) {
        return MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).isPresent(annotation);
    }

    /** Apps' own schedulers cast their tasks to the superclass, for example to cancel the jobs of one bean. */
    private final class StandIn extends ScheduledMethodRunnable {

        private final Runnable work;

        StandIn(Runnable work) {
            super(target, method);
            this.work = work;
        }

        @Override
        public void run() {
            work.run();
        }

        /** From Spring 6.1 on, this method overrides the one that names the scheduler of @Scheduled(scheduler = ...). */
        public String getQualifier() {
            return ClassUtils.hasMethod(task.getClass(), "getQualifier") ? (String) Types.call(task, "getQualifier") : null;
        }

        @Override
        public String toString() {
            return name;
        }
    }
}
