package sessioncluster.library.schema;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PropertiesLoaderUtils;

/** Finds the settings with which Hibernate or EclipseLink drops tables. */
final class JpaDrops {

    private static final String HBM2DDL = "hibernate.hbm2ddl.auto";
    private static final String ECLIPSELINK = "eclipselink.ddl-generation";
    private static final List<String> JPA_ACTIONS = List.of(
            "jakarta.persistence.schema-generation.database.action", "javax.persistence.schema-generation.database.action");
    // Hibernate accepts JPA's values and its own in both properties. Only "create" differs: for JPA it drops nothing,
    // unless it is written like the constant, in upper case.
    private static final Set<String> DROPPING = Set.of("drop", "drop-and-create", "create-drop", "truncate");

    private final Map<String, Setting> given;
    private final Properties ownFile;

    private JpaDrops(Map<String, Setting> given, ClassLoader classes) throws IOException {
        this.given = given;
        Resource file = new ClassPathResource("hibernate.properties", classes);
        ownFile = file.exists() ? PropertiesLoaderUtils.loadProperties(file) : new Properties();
    }

    /** Returns the drops of the EntityManagerFactory that Spring Boot would configure from these properties. */
    static List<Drop> inProperties(SpringSettings spring, ClassLoader classes) throws IOException {
        Map<String, Setting> given = new HashMap<>(spring.entries("spring.jpa.properties"));
        spring.get("spring.jpa.hibernate.ddl-auto").ifPresent(mode -> given.putIfAbsent(HBM2DDL, mode));
        // Spring Boot doesn't pass these values on, so that Hibernate's own sources apply.
        given.computeIfPresent(HBM2DDL, (name, mode) -> mode.value.matches("none|") ? null : mode);
        return new JpaDrops(given, classes).drops();
    }

    /** Returns the drops of a configured EntityManagerFactory, which also has the values from the app's code. */
    static List<Drop> inFactory(String bean, Map<?, ?> properties, ClassLoader classes) throws IOException {
        String origin = "the bean " + bean + " (from the app's code, or as the default of spring.jpa.hibernate.ddl-auto)";
        Map<String, Setting> given = new HashMap<>();
        properties.forEach((name, value) -> {
            if (value instanceof String || value instanceof Enum) {
                given.put(name.toString(), new Setting(name.toString(), value, origin));
            }
        });
        return new JpaDrops(given, classes).drops();
    }

    private List<Drop> drops() {
        List<Drop> drops = new ArrayList<>();
        boolean hasAction = false;
        for (String name : JPA_ACTIONS) {
            Optional<Setting> action = setting(name);
            action.filter(each -> DROPPING.contains(each.normalized()) || each.value.equals("CREATE"))
                    .ifPresent(each -> drops.add(Drop.byJpa(each, "none")));
            // JPA's action overrides Hibernate's own property, but "none" doesn't in every version.
            hasAction |= action.filter(each -> !each.normalized().matches("none|")).isPresent();
        }
        if (!hasAction) {
            setting(HBM2DDL).filter(each -> DROPPING.contains(each.normalized()) || each.normalized().equals("create"))
                    .ifPresent(each -> drops.add(Drop.byJpa(each, "update")));
        }
        setting(ECLIPSELINK).filter(each -> each.normalized().startsWith("drop-"))
                .ifPresent(each -> drops.add(Drop.byJpa(each, "none")));
        return drops;
    }

    /** Looks a property up in Hibernate's order of precedence. */
    private Optional<Setting> setting(String name) {
        return Optional.ofNullable(given.get(name))
                .or(() -> in(System.getProperties(), name, "the JVM's options"))
                .or(() -> in(ownFile, name, "hibernate.properties"));
    }

    private static Optional<Setting> in(Properties properties, String name, String origin) {
        return Optional.ofNullable(properties.getProperty(name)).map(value -> new Setting(name, value, origin));
    }
}
