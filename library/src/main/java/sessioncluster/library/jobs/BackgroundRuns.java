package sessioncluster.library.jobs;

import java.lang.ref.Cleaner;
import java.lang.ref.Cleaner.Cleanable;
import java.lang.reflect.Method;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;
import sessioncluster.library.support.Types;

/**
 * Holds a job's turn while the job works on another thread than the scheduler's. Each `extension` keeps the turn, and
 * returns the action that ends it.
 */
final class BackgroundRuns {

    private static final String FLUX = "reactor.core.publisher.Flux";
    private static final String TURN = BackgroundRuns.class.getName();
    // The app may call a @Scheduled method itself too. Such a call has no turn.
    private static final ThreadLocal<Boolean> IS_SCHEDULED = new ThreadLocal<>();

    private BackgroundRuns() {
    }

    static void runAsScheduled(Runnable task) {
        IS_SCHEDULED.set(true);
        try {
            task.run();
        } finally {
            IS_SCHEDULED.remove();
        }
    }

    /** Wraps the Flux of a reactive job's task. */
    static void holdTurnDuringSubscription(Object task, Supplier<Runnable> extension) throws ReflectiveOperationException {
        Object publisher = Types.field(task, "publisher");
        Callable<Runnable> begin = extension::get;
        Function<Runnable, Object> work = ending -> publisher;
        Consumer<Runnable> end = Runnable::run;
        Method using = Class.forName(FLUX).getMethod("using", Callable.class, Function.class, Consumer.class);
        Types.setField(task, "publisher", using.invoke(null, begin, work, end));
    }

    /** If a bean has @Async methods, adds advice on both sides of the advice that changes the thread. */
    static void holdTurnDuringAsyncCall(Object bean, Method method, Supplier<Runnable> extension) {
        Advisor[] advisors = bean instanceof Advised ? ((Advised) bean).getAdvisors() : new Advisor[0];
        for (int position = 0; position < advisors.length; position++) {
            if (advisors[position] instanceof AsyncAnnotationAdvisor) {
                ((Advised) bean).addAdvisor(position + 1, advisorOf(method, BackgroundRuns::onAsyncThread));
                ((Advised) bean).addAdvisor(position, advisorOf(method, call -> onSchedulerThread(call, extension)));
                return;
            }
        }
    }

    private static Object onSchedulerThread(MethodInvocation call, Supplier<Runnable> extension) throws Throwable {
        ProxyMethodInvocation invocation = (ProxyMethodInvocation) call;
        // A method with several schedules has this advice several times.
        if (IS_SCHEDULED.get() == null || invocation.getUserAttribute(TURN) != null) {
            return call.proceed();
        }
        // An executor may discard a call silently. The garbage collector then ends the turn.
        Cleanable turn = CleanerHolder.CLEANER.register(call, extension.get());
        invocation.setUserAttribute(TURN, turn);
        try {
            return call.proceed();
        } catch (RuntimeException rejected) {
            turn.clean();
            throw rejected;
        }
    }

    private static Object onAsyncThread(MethodInvocation call) throws Throwable {
        try {
            return call.proceed();
        } finally {
            Object turn = ((ProxyMethodInvocation) call).getUserAttribute(TURN);
            if (turn != null) {
                ((Cleanable) turn).clean();
            }
        }
    }

    private static Advisor advisorOf(Method method, MethodInterceptor advice) {
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(advice);
        advisor.setMappedName(method.getName());
        return advisor;
    }

    /** Starts the cleaner's thread only for an app that needs it. */
    private static final class CleanerHolder {
        static final Cleaner CLEANER = Cleaner.create();
    }
}
