package sessioncluster.library.jobs;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.support.Types;

/** A scheduled method, and the Runnable through which a task calls it. */
final class JobMethod {

    private static final String FIELD = "runnable";
    // The Runnable for a method that returns a Publisher, or a suspending function in Kotlin.
    private static final String REACTIVE =
            "org.springframework.scheduling.annotation.ScheduledAnnotationReactiveSupport$SubscribingRunnable";
    private static final String SHEDLOCK = "net.javacrumbs.shedlock.spring.annotation.SchedulerLock";
    private static final String SHEDLOCK_ADVISOR = "proxyScheduledLockAopBeanPostProcessor";
    // An app's own Runnables may refer to each other in a circle.
    private static final int MOST_WRAPPERS = 5;

    // The class and the method, which identify the job in both JVMs.
    final String name;
    // Spring's object that has the Runnable in its field, the Runnable, and what is left of it without any wrappers.
    private final Object holder;
    private final Runnable wrapped;
    private final Runnable call;
    private final Object target;
    private final Method method;

    private JobMethod(Task task, Runnable call) throws NoSuchMethodException {
        Object outermost = Types.field(task, FIELD);
        // From Spring 6.2 on, an inner class of Task records the outcome, and apps look inside it.
        holder = outermost.getClass().getEnclosingClass() == Task.class ? outermost : task;
        wrapped = (Runnable) Types.field(holder, FIELD);
        this.call = call;
        name = isReactive(call) ? reactiveName(call) : call.toString();
        target = isReactive(call) ? call : ((ScheduledMethodRunnable) call).getTarget();
        method = isReactive(call) ? Runnable.class.getMethod("run") : ((ScheduledMethodRunnable) call).getMethod();
    }

    /** Returns the method that a task calls. A task that the app has written in code has none. */
    static Optional<JobMethod> in(Task task) throws NoSuchMethodException {
        Optional<Runnable> call = unwrap(task.getRunnable(), MOST_WRAPPERS);
        return call.isPresent() ? Optional.of(new JobMethod(task, call.get())) : Optional.empty();
    }

    /** Looks through wrappers of any class, such as a monitoring agent's, by following their fields. */
    private static Optional<Runnable> unwrap(Object value, int depth) {
        if (!(value instanceof Runnable) || depth < 0) {
            return Optional.empty();
        }
        if (value instanceof ScheduledMethodRunnable || isReactive(value)) {
            return Optional.of((Runnable) value);
        }
        List<Object> contents = new ArrayList<>();
        ReflectionUtils.doWithFields(value.getClass(), field -> contents.add(field.get(value)),
                field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible());
        return contents.stream().flatMap(each -> unwrap(each, depth - 1).stream()).findFirst();
    }

    /** The app may schedule a task a second time. */
    boolean isLockedAlready() {
        return call instanceof StandIn;
    }

    /**
     * A run with an interval that waits for the other JVM would get past ShedLock's lock. A cron run never waits, but in
     * the mode PROXY_SCHEDULER, the JVM that skips it would hold that lock, and keep the active JVM from running it.
     */
    boolean isLeftToShedLock(BeanFactory beans, boolean isCron) {
        return MergedAnnotations.from(method, MergedAnnotations.SearchStrategy.TYPE_HIERARCHY).isPresent(SHEDLOCK)
                && beans.containsBean(SHEDLOCK_ADVISOR)
                && (!isCron || beans.getType(SHEDLOCK_ADVISOR).getSimpleName().startsWith("SchedulerProxy"));
    }

    /** If the method's work continues after its call has returned, lets that work hold the job's turn. */
    void holdTurnInBackground(JobTurn turn) throws ReflectiveOperationException {
        if (isReactive(call)) {
            BackgroundRuns.holdTurnDuringSubscription(call, turn::extend);
        } else {
            BackgroundRuns.holdTurnDuringAsyncCall(target, method, turn::extend);
        }
    }

    /** Makes Spring run `job` in place of the method. */
    void replaceWith(Runnable job) {
        Types.setField(holder, FIELD, standIn(job));
    }

    /** Returns a Runnable that does `work`, and that a scheduler takes for this method's Runnable. */
    Runnable standIn(Runnable work) {
        return new StandIn(work);
    }

    void run() {
        BackgroundRuns.runAsScheduled(wrapped);
    }

    private static boolean isReactive(Object call) {
        return call.getClass().getName().equals(REACTIVE);
    }

    private static String reactiveName(Runnable call) {
        if (ClassUtils.getMethod(call.getClass(), "toString").getDeclaringClass() != Object.class) {
            return call.toString();
        }
        // Before Spring 6.2.1, only the context for metrics names the method.
        Object context = ((Supplier<?>) Types.field(call, "contextSupplier")).get();
        Class<?> type = (Class<?>) Types.call(context, "getTargetClass");
        return ClassUtils.getQualifiedMethodName((Method) Types.call(context, "getMethod"), type);
    }

    /** Actuator and apps' own schedulers cast their tasks to the superclass, for example to cancel the jobs of one bean. */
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
            return ClassUtils.hasMethod(call.getClass(), "getQualifier") ? (String) Types.call(call, "getQualifier") : null;
        }

        @Override
        public String toString() {
            return name;
        }
    }
}
