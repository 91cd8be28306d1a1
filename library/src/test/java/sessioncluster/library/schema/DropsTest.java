package sessioncluster.library.schema;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/** The guard's rules. tests/apps/test_schema_guard.py shows that they stop a real app in time. */
class DropsTest {

    private static final String AUTO = "spring.jpa.hibernate.ddl-auto=";
    private static final String HBM2DDL = "spring.jpa.properties.hibernate.hbm2ddl.auto=";
    private static final String ACTION = "spring.jpa.properties.jakarta.persistence.schema-generation.database.action=";
    private static final String ALWAYS = "spring.sql.init.mode=always";

    @TempDir
    Path folder;

    @ParameterizedTest
    @CsvSource({
        AUTO + "create, start",
        AUTO + "drop, start",
        AUTO + "truncate, start",
        AUTO + "update, ''",
        AUTO + "create-only, ''",
        "spring.jpa.hibernate.ddlAuto=CREATE_DROP, stop",
        AUTO + "${MODE:create}, start",
        AUTO + "${MODE:create} MODE=validate, ''",
        AUTO + "${MODE}, ''",
        AUTO + "none " + HBM2DDL + "create-drop, stop",
        AUTO + "create spring.jpa.properties[hibernate.hbm2ddl.auto]=validate, ''",
        ACTION + "drop-and-create, start",
        ACTION + "CREATE, start",
        ACTION + "create " + AUTO + "create, ''",
        ACTION + "none " + AUTO + "create, start",
        "spring.jpa.properties.javax.persistence.schema-generation.database.action=create-drop, stop",
        "spring.jpa.properties.eclipselink.ddl-generation=drop-and-create-tables, start",
        "hibernate.hbm2ddl.auto=create, ''",
    })
    void jpaProperties(String properties, String expected) throws IOException {
        assertEquals(expected, moments(jpaDrops(properties)));
    }

    @Test
    void hibernatesOwnFileAppliesUnlessSpringPassesAModeOn() throws IOException {
        Files.writeString(folder.resolve("hibernate.properties"), "hibernate.hbm2ddl.auto = create");
        assertEquals("start", moments(jpaDrops(AUTO + "none")));
        assertEquals("", moments(jpaDrops(AUTO + "validate")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', value = {
        "create table a (id int);\\nDROP\\n  TABLE IF EXISTS loan; | start",
        "if object_id('loan') is not null drop table loan | start",
        "insert into a values ('--'); truncate `loan`; | start",
        "-- it's old\\ndrop schema shop cascade | start",
        "-- drop table a;\\n/* a;\\ndrop table b; */ insert into c values ('; drop table d') | ~~",
        "alter table a drop column b; grant truncate on a to c; select truncate (1.5, 0) | ~~",
    })
    void scripts(String script, String expected) throws IOException {
        Files.writeString(folder.resolve("data.sql"), script.replace("\\n", "\n"));
        assertEquals(expected, moments(scriptDrops(ALWAYS)));
    }

    @ParameterizedTest
    @CsvSource({
        ALWAYS + " spring.sql.init.platform=mysql, start",
        ALWAYS + ", ''",
        ALWAYS + " spring.sql.init.schema-locations[0]=optional:classpath:no.sql spring.sql.init.schema-locations[1]=classpath*:s*.sql, start",
        "spring.sql.init.platform=mysql, ''",
        "spring.sql.init.platform=mysql spring.datasource.url=jdbc:derby:shop, start",
    })
    void onlyScriptsThatRunCount(String properties, String expected) throws IOException {
        Files.writeString(folder.resolve("schema-mysql.sql"), "insert into a values (1);\n".repeat(1000) + "drop table a;");
        assertEquals(expected, moments(scriptDrops(properties)));
    }

    @ParameterizedTest
    @CsvSource({
        "spring.datasource.url=jdbc:postgresql://db/shop, true",
        "spring.datasource.url=jdbc:h2:tcp://db/mem:shop, true",
        "spring.datasource.url=jdbc:p6spy:h2:mem:shop, false",
        "spring.datasource.url=jdbc:sqlite::memory:, false",
        "spring.datasource.url=${URL}, false",
        "spring.datasource.url=jdbc:h2:mem:shop spring.datasource.hikari.jdbcUrl=jdbc:h2:./shop, true",
        "spring.datasource.url=jdbc:h2:mem:shop spring.liquibase.url=jdbc:mysql://db/shop, true",
        "spring.r2dbc.url=r2dbc:pool:h2:mem:///shop, false",
        "spring.r2dbc.url=r2dbc:postgresql://db/shop, true",
    })
    void persistentDatabases(String properties, boolean expected) {
        assertEquals(expected, Databases.isPersistentIn(settings(properties)));
    }

    @Test
    void anIdAllowsOnlyItsOwnDrop() throws IOException {
        Files.writeString(folder.resolve("schema.sql"), "drop table cache;");
        List<Drop> script = scriptDrops(ALWAYS);
        Allowance allowance = new Allowance(Map.of("SLOT_ACCEPTED", script.get(0).id, "SLOT_RUNTIME", folder.toString()));
        allowance.judge(script);
        allowance.enforce();
        assertEquals(script.get(0).line(), Files.readString(folder.resolve("drops")));

        List<Drop> jpa = jpaDrops(AUTO + "create");
        allowance.judge(jpa);
        String refusal = assertThrows(IllegalStateException.class, allowance::enforce).getMessage();
        assertTrue(refusal.endsWith("accept_differences=" + script.get(0).id + "," + jpa.get(0).id), refusal);
        assertTrue(refusal.contains("git.example/shop") && !refusal.contains("sesame"), refusal);
    }

    @Test
    void failureOfTheGuardStopsTheAppUnlessItIsAccepted() {
        Allowance allowance = new Allowance(Map.of());
        allowance.judgeFailure(new IOException("jdbc:h2:shop;PASSWORD=sesame"));
        String refusal = assertThrows(IllegalStateException.class, allowance::enforce).getMessage();
        assertFalse(refusal.contains("sesame"), refusal);

        Allowance accepting = new Allowance(Map.of("SLOT_ACCEPTED", refusal.substring(refusal.lastIndexOf('=') + 1)));
        accepting.judgeFailure(new IOException());
        accepting.enforce();
    }

    private List<Drop> jpaDrops(String properties) throws IOException {
        try (URLClassLoader classes = classPath()) {
            return JpaDrops.inProperties(settings(properties), classes);
        }
    }

    private List<Drop> scriptDrops(String properties) throws IOException {
        try (URLClassLoader classes = classPath()) {
            return ScriptDrops.in(settings(properties), new PathMatchingResourcePatternResolver(classes));
        }
    }

    private URLClassLoader classPath() throws IOException {
        return new URLClassLoader(new URL[] {folder.toUri().toURL()}, null);
    }

    private static SpringSettings settings(String properties) {
        Map<String, Object> values = new HashMap<>();
        for (String property : properties.split(" ")) {
            values.put(property.split("=")[0], property.split("=")[1]);
        }
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().addFirst(new MapPropertySource("configserver:https://me:sesame@git.example/shop", values));
        ConfigurationPropertySources.attach(environment);
        return new SpringSettings(environment);
    }

    private static String moments(List<Drop> drops) {
        return drops.stream().map(each -> each.line().split(" ")[1]).collect(Collectors.joining(" "));
    }
}
