package sessioncluster.library;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.StandardEnvironment;
import sessioncluster.library.support.Tasks;

/**
 * Lets Spring read both the app's additional configuration files and the kit's. Spring takes the list of these files from
 * one source only, so a -D option would displace the kit's variable, and that variable a default from the app's code.
 */
public final class ConfigLocations implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    private static final String PROPERTY = "spring.config.additional-location";
    private static final String SOURCE = "session-cluster locations";

    /** Comes before Spring Boot and Spring Cloud read any file. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE + 1;
    }

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        String ofKit = System.getenv().getOrDefault("SPRING_CONFIG_ADDITIONALLOCATION", "");
        // Outside a slot, the variable is the app's own.
        if (Start.JVM.slot.runtimeFolder().isPresent() && !ofKit.isEmpty()) {
            Tasks.attempt("join the locations of the configuration", () -> join(event.getEnvironment().getPropertySources(), ofKit));
        }
    }

    private static void join(MutablePropertySources sources, String ofKit) {
        // Spring Cloud's bootstrap context inherits the joined list.
        if (sources.contains(SOURCE)) {
            return;
        }
        List<PropertySource<?>> ofApp = sources.stream()
                .filter(source -> !source.getName().equals(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME))
                .collect(Collectors.toList());
        String[] own = new Binder(ConfigurationPropertySources.from(ofApp)).bind(PROPERTY, String[].class).orElse(new String[0]);
        if (own.length > 0) {
            // The last location wins, so the kit's settings override the app's files.
            sources.addFirst(new MapPropertySource(SOURCE, Map.of(PROPERTY, String.join(",", own) + "," + ofKit)));
        }
    }
}
