package sessioncluster.library.hooks;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.core.env.PropertySources;
import org.springframework.util.unit.DataSize;

/**
 * Gives the app the kit's fallbacks, for those properties that the app doesn't set.
 *
 * <p>Being the last property source isn't enough. Spring appends the files of @PropertySource late, and then moves the
 * defaultProperties behind them. So the fallbacks are chosen only when all of the app's sources exist.
 */
final class Fallbacks {

    private static final String SOURCE = "sessionClusterFallbacks";
    // The names have no dashes, because they come from environment variables. Spring ignores dashes in a name.
    private static final String FILE_SIZE = "spring.servlet.multipart.maxfilesize";
    private static final String REQUEST_SIZE = "spring.servlet.multipart.maxrequestsize";
    private static final String SWALLOW_SIZE = "server.tomcat.maxswallowsize";
    private static final String HEADER_SIZE = "server.maxhttprequestheadersize";
    private static final String OLD_HEADER_SIZE = "server.maxhttpheadersize";
    private static final String FORWARDING = "server.forwardheadersstrategy";
    private static final String NEW_FORWARDING = "server.request.header.forwarded.strategy";
    // The room for a form's other fields beside the file, as FORM_ALLOWANCE_MB in roles/site.py.
    private static final long FORM_ALLOWANCE = DataSize.ofMegabytes(1).toBytes();
    private static final long UNLIMITED = -1;

    private final Iterable<ConfigurationPropertySource> appSources;
    private final Binder app;
    private final String bootVersion = String.valueOf(SpringBootVersion.getVersion());

    private Fallbacks(PropertySources sources) {
        appSources = ConfigurationPropertySources.from(sources);
        app = new Binder(appSources, new PropertySourcesPlaceholdersResolver(sources));
    }

    /** `variables` has the fallbacks under the names of Spring's environment variables, such as SERVER_SHUTDOWN. */
    static void addTo(ConfigurableApplicationContext context, Map<String, String> variables) {
        MutablePropertySources sources = context.getEnvironment().getPropertySources();
        // A child context has inherited its parent's fallbacks, but may set more properties.
        sources.remove(SOURCE);
        if (!variables.isEmpty()) {
            sources.addLast(new MapPropertySource(SOURCE, new Fallbacks(boundSources(context)).choose(variables)));
        }
    }

    /** Returns the sources from which Spring Boot binds properties. A placeholder configurer may add its own files. */
    private static PropertySources boundSources(ConfigurableApplicationContext context) {
        Collection<PropertySourcesPlaceholderConfigurer> configurers =
                context.getBeansOfType(PropertySourcesPlaceholderConfigurer.class, false, false).values();
        return configurers.size() == 1
                ? configurers.iterator().next().getAppliedPropertySources()
                : context.getEnvironment().getPropertySources();
    }

    private Map<String, Object> choose(Map<String, String> variables) {
        Map<String, Object> chosen = new HashMap<>();
        variables.forEach((variable, value) -> {
            List<String> names = namesOf(variable.toLowerCase(Locale.ROOT).replace('_', '.'));
            if (names.stream().noneMatch(this::isSet)) {
                chosen.put(names.get(0), value);
            }
        });
        // The fallbacks must not reject a file that the app's own limits allow.
        limitOf(FILE_SIZE).ifPresent(file -> {
            long request = file < 0 ? UNLIMITED : file + FORM_ALLOWANCE;
            raise(chosen, REQUEST_SIZE, request);
            raise(chosen, SWALLOW_SIZE, request);
        });
        limitOf(REQUEST_SIZE).ifPresent(request -> raise(chosen, SWALLOW_SIZE, request));
        return chosen;
    }

    /** Returns the names under which this version of Spring Boot reads a property. The fallback gets the first. */
    private List<String> namesOf(String name) {
        if (name.equals(FORWARDING)) {
            // Boot 4.2 doesn't start if both names are set.
            return List.of(FORWARDING, NEW_FORWARDING);
        }
        if (bootVersion.startsWith("2.")) {
            return List.of(name.replace(HEADER_SIZE, OLD_HEADER_SIZE).replace("spring.data.redis.", "spring.redis."));
        }
        if (name.equals(HEADER_SIZE) && bootVersion.matches("3\\.[01]\\..*")) {
            return List.of(HEADER_SIZE, OLD_HEADER_SIZE);
        }
        return List.of(name);
    }

    private boolean isSet(String name) {
        ConfigurationPropertyName value = ConfigurationPropertyName.of(name);
        ConfigurationPropertyName list = ConfigurationPropertyName.of(name + "[0]");
        for (ConfigurationPropertySource source : appSources) {
            if (source.getConfigurationProperty(value) != null || source.getConfigurationProperty(list) != null) {
                return true;
            }
        }
        return false;
    }

    private Optional<Long> limitOf(String name) {
        try {
            return Optional.ofNullable(app.bind(name, DataSize.class).orElse(null)).map(DataSize::toBytes);
        } catch (BindException invalid) {
            // Spring reports the value itself if the app uses it.
            return Optional.empty();
        }
    }

    private static void raise(Map<String, Object> chosen, String name, long bytes) {
        chosen.computeIfPresent(name, (key, fallback) -> {
            long current = DataSize.parse(fallback.toString()).toBytes();
            return current < 0 || bytes < 0 ? UNLIMITED + "B" : Math.max(current, bytes) + "B";
        });
    }
}
