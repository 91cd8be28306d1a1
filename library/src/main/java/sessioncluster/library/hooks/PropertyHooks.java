package sessioncluster.library.hooks;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindingPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import sessioncluster.library.slot.Hook;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Tasks;

/**
 * Completes the app's properties when Spring Boot creates the bean that binds them. All property sources exist by then,
 * and no @ConfigurationProperties bean does.
 */
public final class PropertyHooks implements BeanPostProcessor {

    private static final String FALLBACK = "SESSION_CLUSTER_FALLBACK_";

    private final Slot slot;
    private final ConfigurableApplicationContext context;

    public PropertyHooks(Slot slot, ConfigurableApplicationContext context) {
        this.slot = slot;
        this.context = context;
    }

    /** Returns the class names of the auto-configurations that the kit turns off. */
    public static List<String> exclusions() {
        return List.of(StringUtils.commaDelimitedListToStringArray(System.getenv("SESSION_CLUSTER_EXCLUDE")));
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof ConfigurationPropertiesBindingPostProcessor) {
            slot.install(Hook.PROPERTIES, () -> {
                Fallbacks.addTo(context, fallbacks());
                SessionTimeout.passToWebServer(context, exclusions());
            });
            // A context without a web server, such as Spring Cloud's bootstrap context, reads other files.
            if (System.getenv("SESSION_CLUSTER_DEFAULT_PROFILE") != null && ClassUtils.hasMethod(context.getClass(), "getWebServer")) {
                Tasks.attempt("find the app's own profiles", this::reportDisplacedProfiles);
            }
        }
        return bean;
    }

    private static Map<String, String> fallbacks() {
        return System.getenv().entrySet().stream()
                .filter(variable -> variable.getKey().startsWith(FALLBACK))
                .collect(Collectors.toMap(variable -> variable.getKey().substring(FALLBACK.length()), Map.Entry::getValue));
    }

    private void reportDisplacedProfiles() {
        List<String> displaced = new DefaultProfile(context).displaced();
        slot.description.setProperty("displaced", displaced.isEmpty() ? "-" : String.join(",", displaced));
    }
}
