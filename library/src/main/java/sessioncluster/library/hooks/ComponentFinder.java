package sessioncluster.library.hooks;

import static sessioncluster.library.support.Types.call;
import static sessioncluster.library.support.Types.field;
import static sessioncluster.library.support.Types.isA;

import java.util.List;
import java.util.function.Predicate;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import sessioncluster.library.slot.Description;

/** Finds an app's web server, session store, Actuator and migrations among its beans. */
final class ComponentFinder {

    private static final List<String> SERVERS = List.of("Tomcat", "Undertow", "Jetty", "Netty");

    private final Predicate<Object> isStore = isA("org.springframework.session.SessionRepository")
            .or(isA("org.springframework.session.ReactiveSessionRepository"));
    private final Predicate<Object> isActuator =
            isA("org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointProperties");
    private final Predicate<Object> isFlyway = isA("org.flywaydb.core.Flyway");
    private final Predicate<Object> isLiquibase = isA("liquibase.integration.spring.SpringLiquibase")
            .or(isA("liquibase.integration.spring.MultiTenantSpringLiquibase"));

    private final Description description;
    private final Environment environment;

    ComponentFinder(Description description, Environment environment) {
        this.description = description;
        this.environment = environment;
    }

    void recordServerName(Object server) {
        for (Class<?> type = server.getClass(); type != null; type = type.getSuperclass()) {
            SERVERS.stream().filter(type.getSimpleName()::startsWith).findAny().ifPresent(description::setServer);
        }
    }

    void meet(Object bean) {
        if (isStore.test(bean)) {
            description.setStore(ClassUtils.getUserClass(bean).getSimpleName());
        } else if (isActuator.test(bean)) {
            description.setActuator(actuatorPortAndPath((String) call(bean, "getBasePath")));
        } else if (isFlyway.test(bean)) {
            for (Object location : (Object[]) call(call(bean, "getConfiguration"), "getLocations")) {
                description.addMigrations("flyway", location.toString());
            }
        } else if (isLiquibase.test(bean) && (Boolean) field(bean, "shouldRun")) {
            description.addMigrations("liquibase", (String) call(bean, "getChangeLog"));
        }
    }

    private String actuatorPortAndPath(String base) {
        String appPort = environment.getProperty("server.port", "8080");
        String port = environment.getProperty("management.server.port", appPort);
        if (port.startsWith("-")) {
            return "";
        }
        String prefix = port.equals(appPort)
                ? path("server.servlet.context-path") + path("spring.mvc.servlet.path") + path("spring.webflux.base-path")
                : path("management.server.base-path");
        return ":" + port + prefix + base;
    }

    private String path(String property) {
        return environment.getProperty(property, "").replaceAll("/$", "");
    }
}
