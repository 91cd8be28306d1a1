package sessioncluster.library.slot;

import java.util.stream.Stream;
import org.springframework.boot.origin.Origin;
import org.springframework.boot.origin.OriginLookup;
import org.springframework.core.env.ConfigurableEnvironment;

/** Reads the app's Spring properties that change how this library behaves. */
public final class AppProperties {

    private static final String PERSISTENT = "server.servlet.session.persistent";

    private final ConfigurableEnvironment environment;

    public AppProperties(ConfigurableEnvironment environment) {
        this.environment = environment;
    }

    /**
     * Returns whether sessions may be saved at shutdown. The operator can turn saving off by setting
     * server.servlet.session.persistent=false outside the JAR. The same value inside the JAR is ignored, because it is
     * usually meant for development.
     */
    public boolean allowsSaving() {
        Origin origin = OriginLookup.getOrigin(environment.getPropertySources().get("configurationProperties"), PERSISTENT);
        return String.valueOf(origin).contains("class path resource")
                || environment.getProperty(PERSISTENT, Boolean.class, true);
    }

    /**
     * Returns whether the app's properties explicitly set Spring Session's save mode to ON_SET_ATTRIBUTE. This mode is
     * also the default, so reading the mode from the session repository wouldn't show whether the app chose it. Two
     * property names are checked, because Spring Boot 4 renamed the property.
     */
    public boolean savesOnlyOnSet() {
        return Stream.of("spring.session.redis.save-mode", "spring.session.data.redis.save-mode")
                .anyMatch(name -> environment.getProperty(name, "").replaceAll("[\\W_]", "").equalsIgnoreCase("onSetAttribute"));
    }

    public boolean setsAcceptCount() {
        return environment.containsProperty("server.tomcat.accept-count");
    }
}
