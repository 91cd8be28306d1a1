package sessioncluster.library.jobs;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.config.Task;
import sessioncluster.library.support.Types;

/**
 * Sees each task just before Spring's registrar schedules it, also the task of a bean that is created after the start.
 *
 * <p>Spring has no callback for that moment, and apps depend on the classes of their registrar, its post-processor and
 * its scheduler. But the registrar first removes each task from a private map, which this class replaces.
 */
@SuppressWarnings("serial")
final class RegistrarHook extends HashMap<Object, Object> {

    private static final String FIELD = "unresolvedTasks";

    private final ScheduledTaskRegistrar registrar;
    private final Consumer<Task> listener;

    private RegistrarHook(ScheduledTaskRegistrar registrar, Consumer<Task> listener) {
        super((Map<?, ?>) Types.field(registrar, FIELD));
        this.registrar = registrar;
        this.listener = listener;
    }

    static void addTo(ScheduledTaskRegistrar registrar, Consumer<Task> listener) {
        Types.setField(registrar, FIELD, new RegistrarHook(registrar, listener));
    }

    @Override
    public Object remove(Object task) {
        // A registrar without a scheduler only notes the task, and comes back with it later.
        if (registrar.getScheduler() != null) {
            listener.accept((Task) task);
        }
        return super.remove(task);
    }
}
