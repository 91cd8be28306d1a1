package sessioncluster.library.jobs;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.ConcurrentTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import sessioncluster.library.support.Types;

/**
 * Puts a JobScheduler between Spring's registrar of scheduled tasks and the scheduler that the app has chosen. The
 * scheduler's bean stays as it is, and so do the tasks that Actuator lists.
 */
public final class JobRegistrar extends ScheduledTaskRegistrar {

    private final Jobs jobs;
    private final BeanFactory beans;
    private volatile TaskScheduler appScheduler;
    private volatile ScheduledExecutorService defaultExecutor;

    private JobRegistrar(Jobs jobs, BeanFactory beans) {
        this.jobs = jobs;
        this.beans = beans;
    }

    /** Replaces the registrar of a new ScheduledAnnotationBeanPostProcessor, which has no tasks yet. */
    public static void addTo(Object processor, Jobs jobs, BeanFactory beans) {
        ScheduledTaskRegistrar present = (ScheduledTaskRegistrar) Types.field(processor, "registrar");
        if (present.getClass() != ScheduledTaskRegistrar.class || present.hasTasks() || present.getScheduler() != null) {
            throw new IllegalStateException("the app has its own ScheduledTaskRegistrar");
        }
        Types.setField(processor, "registrar", new JobRegistrar(jobs, beans));
    }

    /** Spring calls this method once, after it has chosen the scheduler. */
    @Override
    protected void scheduleTasks() {
        appScheduler = super.getScheduler();
        if (appScheduler == null) {
            // The superclass would create the same scheduler, but use it at once.
            defaultExecutor = Executors.newSingleThreadScheduledExecutor();
            appScheduler = new ConcurrentTaskScheduler(defaultExecutor);
        }
        setTaskScheduler(JobScheduler.around(appScheduler, jobs, beans));
        super.scheduleTasks();
    }

    /** An app that keeps the registrar may cast the result to the class of its scheduler. */
    @Override
    public TaskScheduler getScheduler() {
        return appScheduler == null ? super.getScheduler() : appScheduler;
    }

    @Override
    public void destroy() {
        super.destroy();
        if (defaultExecutor != null) {
            defaultExecutor.shutdownNow();
        }
    }
}
