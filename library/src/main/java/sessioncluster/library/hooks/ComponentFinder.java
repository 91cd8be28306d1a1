package sessioncluster.library.hooks;

import static sessioncluster.library.support.Types.call;
import static sessioncluster.library.support.Types.field;
import static sessioncluster.library.support.Types.isA;

import java.util.List;
import java.util.function.Predicate;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import sessioncluster.library.slot.Description;
import sessioncluster.library.support.Tasks;

/** Finds an app's web server, session store, Actuator, migrations and Quartz among its beans. */
final class ComponentFinder {

    private static final List<String> SERVERS = List.of("Tomcat", "Undertow", "Jetty", "Netty");

    private final Predicate<Object> isStore = isA("org.springframework.session.SessionRepository")
            .or(isA("org.springframework.session.ReactiveSessionRepository"));
    private final Predicate<Object> isActuator =
            isA("org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointProperties");
    private final Predicate<Object> isJerseyPath =
            isA("org.springframework.boot.autoconfigure.web.servlet.JerseyApplicationPath")
                    .or(isA("org.springframework.boot.jersey.autoconfigure.JerseyApplicationPath"));
    private final Predicate<Object> isFlyway = isA("org.flywaydb.core.Flyway");
    private final Predicate<Object> isLiquibase = isA("liquibase.integration.spring.SpringLiquibase")
            .or(isA("liquibase.integration.spring.MultiTenantSpringLiquibase"));
    private final Predicate<Object> isQuartz = isA("org.springframework.scheduling.quartz.SchedulerFactoryBean");

    private final Description description;
    private final Environment environment;
    private final PropertyFinder properties;
    /** The parts of Actuator's path that come from beans, which are created in any order. Null until then. */
    private String actuatorBase;
    private String jerseyPrefix;

    ComponentFinder(Description description, Environment environment) {
        this.description = description;
        this.environment = environment;
        properties = new PropertyFinder(description, environment);
    }

    void meetWebServer(Object server) {
        for (Class<?> type = server.getClass(); type != null; type = type.getSuperclass()) {
            SERVERS.stream().filter(type.getSimpleName()::startsWith).findAny().ifPresent(description::setServer);
        }
        Tasks.attempt(Description.TASK, properties::meetWebServer);
    }

    void meet(Object bean) {
        properties.meet(bean);
        if (isStore.test(bean)) {
            description.setStore(ClassUtils.getUserClass(bean).getSimpleName());
            properties.meetSpringSession();
        } else if (isActuator.test(bean)) {
            actuatorBase = PropertyFinder.normalized((String) call(bean, "getBasePath"));
            recordActuator();
        } else if (isJerseyPath.test(bean) && !hasSpringMvc()) {
            jerseyPrefix = PropertyFinder.normalized((String) call(bean, "getPrefix"));
            recordActuator();
        } else if (isFlyway.test(bean)) {
            for (Object location : (Object[]) call(call(bean, "getConfiguration"), "getLocations")) {
                description.addMigrations("flyway", location.toString());
            }
        } else if (isLiquibase.test(bean) && (Boolean) field(bean, "shouldRun")) {
            description.addMigrations("liquibase", (String) call(bean, "getChangeLog"));
        } else if (isQuartz.test(bean) && !(Boolean) call(call(call(bean, "getScheduler"), "getMetaData"), "isJobStoreClustered")) {
            description.addUnlockedJob("Quartz's jobs");
        }
    }

    /** Spring MVC serves Actuator if the app has both Spring MVC and Jersey. */
    private boolean hasSpringMvc() {
        return ClassUtils.isPresent("org.springframework.web.servlet.DispatcherServlet", getClass().getClassLoader());
    }

    private void recordActuator() {
        String appPort = environment.getProperty("server.port", "8080");
        String configured = environment.getProperty("management.server.port", "").strip();
        String port = configured.isEmpty() ? appPort : configured;
        if (actuatorBase != null && !port.startsWith("-")) {
            String prefix = port.equals(appPort) ? sitePrefix() : properties.path("management.server.base-path");
            description.setActuator(":" + port + prefix + actuatorBase);
        }
    }

    private String sitePrefix() {
        return properties.contextPath() + (jerseyPrefix == null ? properties.servletPath() : jerseyPrefix);
    }
}
