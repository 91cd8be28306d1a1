package sessioncluster.library.schema;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.Environment;

/** Reads properties with Spring Boot's own binder, so that spellings and placeholders mean what they mean to the app. */
final class SpringSettings {

    private final Environment environment;
    private final Binder binder;

    SpringSettings(Environment environment) {
        this.environment = environment;
        binder = Binder.get(environment);
    }

    Optional<Setting> get(String name) {
        return value(name, String.class).map(value -> new Setting(name, value, originOf(name)));
    }

    <T> Optional<T> value(String name, Class<T> type) {
        return Optional.ofNullable(binder.bind(name, type).orElse(null));
    }

    List<String> list(String name) {
        return binder.bind(name, Bindable.listOf(String.class)).orElse(List.of());
    }

    /** Returns the entries of a map such as spring.jpa.properties, by their keys. */
    Map<String, Setting> entries(String map) {
        Map<String, String> bound = binder.bind(map, Bindable.mapOf(String.class, String.class)).orElse(Map.of());
        return bound.keySet().stream().filter(key -> bound.get(key) != null).collect(Collectors.toMap(
                key -> key,
                key -> new Setting(map + "." + key, bound.get(key), originOf(map + "." + key, map + "[" + key + "]"))));
    }

    private Object originOf(String... spellings) {
        for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
            for (String name : spellings) {
                ConfigurationProperty found = source.getConfigurationProperty(ConfigurationPropertyName.adapt(name, '.'));
                if (found != null && found.getOrigin() != null) {
                    return found.getOrigin();
                }
            }
        }
        return "Spring's environment";
    }
}
