package sessioncluster.library.jobs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.Task;
import org.springframework.scheduling.config.TriggerTask;
import org.springframework.scheduling.support.CronTrigger;
import sessioncluster.library.slot.Hook;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Turns;
import sessioncluster.library.support.Types;

/** Locks the app's scheduled jobs against those of the server's other JVM, and reports the jobs that it can't lock. */
public final class Jobs {

    private final Slot slot;
    private volatile Turns turns;
    private volatile DueTimes dueTimes;

    public Jobs(Slot slot) {
        this.slot = slot;
    }

    /** Locks each job that a ScheduledAnnotationBeanPostProcessor schedules from now on. */
    public void addTo(Object processor, BeanFactory beans) {
        ScheduledTaskRegistrar registrar = (ScheduledTaskRegistrar) Types.field(processor, "registrar");
        RegistrarHook.addTo(registrar, task -> slot.install(Hook.JOBS, () -> {
            boolean isLocked = false;
            try {
                isLocked = lock(task, registrar.getScheduler(), beans);
            } finally {
                if (!isLocked) {
                    reportUnlocked(task);
                }
            }
        }));
    }

    private boolean lock(Task task, TaskScheduler scheduler, BeanFactory beans) throws Exception {
        Optional<JobMethod> found = JobMethod.in(task);
        Trigger trigger = task instanceof TriggerTask ? ((TriggerTask) task).getTrigger() : null;
        // Only a cron trigger can be asked for its times without side effects.
        if (found.isEmpty() || trigger != null && !(trigger instanceof CronTrigger)) {
            return false;
        }
        JobMethod method = found.get();
        if (method.isLockedAlready() || method.isLeftToShedLock(beans, trigger != null)) {
            return true;
        }
        openFiles();
        JobTurn turn = new JobTurn(turns, method.name);
        method.holdTurnInBackground(turn);
        method.replaceWith(trigger == null
                ? new IntervalJob(method, turn, scheduler)
                : new CronJob(method, turn, trigger, dueTimes));
        return true;
    }

    private void reportUnlocked(Task task) {
        // Keep only the name of the class or method, because the rest of an app's text could contain a secret.
        String name = task.toString().split("\\$\\$|[^\\w.$]", 2)[0];
        // Spring's own tasks, such as the clean-up of Spring Session, are made to run in several JVMs.
        if (!name.startsWith("org.springframework.")) {
            slot.description.addUnlockedJob(name.isEmpty() ? "unnamed" : name);
        }
    }

    /**
     * Opens the files for the first job. They stay open, because closing a file releases its locks, and because the
     * folder changes its owner if the next release runs as another user.
     */
    private synchronized void openFiles() throws IOException {
        if (dueTimes == null) {
            Path folder = Files.createDirectories(slot.sharedFolder().resolve("jobs"));
            turns = new Turns(folder.resolve("turns.lock"));
            dueTimes = new DueTimes(folder.resolve("due"), turns, slot::isInactive);
        }
    }
}
