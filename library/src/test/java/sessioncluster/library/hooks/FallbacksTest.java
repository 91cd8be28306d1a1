package sessioncluster.library.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.context.support.PropertySourcesPlaceholderConfigurer;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.util.unit.DataSize;

class FallbacksTest {

    private static final String MULTIPART = "spring.servlet.multipart.";
    private static final Map<String, String> VARIABLES = Map.of(
            "SPRING_SERVLET_MULTIPART_MAXFILESIZE", "10MB",
            "SPRING_SERVLET_MULTIPART_MAXREQUESTSIZE", "11MB",
            "SERVER_TOMCAT_MAXSWALLOWSIZE", "11MB",
            "SERVER_SERVLET_SESSION_TRACKINGMODES", "cookie");

    private final GenericApplicationContext context = new GenericApplicationContext();

    @ParameterizedTest
    @CsvSource({
        "max-file-size, 50MB, 51MB, 51MB",
        "maxFileSize, ${largest:50MB}, 51MB, 51MB",
        "max-file-size, 1MB, 11MB, 11MB",
        "max-file-size, -1, -1, -1",
        "max-file-size, ${unresolved}, 11MB, 11MB",
        "max-request-size, 100MB, 100MB, 100MB",
        "max-request-size, 2MB, 2MB, 11MB",
    })
    void limitsLetTheAppsLargestUploadThrough(String name, String value, String request, String swallow) {
        Environment environment = completed(Map.of(MULTIPART + name, value));
        assertEquals(DataSize.parse(request), DataSize.parse(environment.getProperty(MULTIPART + "max-request-size")));
        assertEquals(DataSize.parse(swallow), DataSize.parse(environment.getProperty("server.tomcat.max-swallow-size")));
    }

    @Test
    void givesWayToAList() {
        String name = "server.servlet.session.tracking-modes";
        assertNull(completed(Map.of(name + "[0]", "url")).getProperty(name));
    }

    @Test
    void givesWayToTheFilesOfAPlaceholderConfigurer() {
        Properties own = new Properties();
        own.setProperty(MULTIPART + "max-file-size", "50MB");
        PropertySourcesPlaceholderConfigurer configurer = new PropertySourcesPlaceholderConfigurer();
        configurer.setProperties(own);
        context.registerBean(PropertySourcesPlaceholderConfigurer.class, () -> configurer);
        assertNull(completed(Map.of()).getProperty(MULTIPART + "max-file-size"));
    }

    @Test
    void childContextOverridesTheFallbacksOfItsParent() {
        completed(Map.of());
        GenericApplicationContext child = new GenericApplicationContext(context);
        child.getEnvironment().getPropertySources().addLast(new MapPropertySource("child", Map.of(MULTIPART + "max-file-size", "50MB")));
        ConfigurationPropertySources.attach(child.getEnvironment());
        child.refresh();
        Fallbacks.addTo(child, VARIABLES);
        assertEquals("50MB", child.getEnvironment().getProperty(MULTIPART + "max-file-size"));
    }

    private Environment completed(Map<String, Object> own) {
        context.getEnvironment().getPropertySources().addLast(new MapPropertySource("app", own));
        ConfigurationPropertySources.attach(context.getEnvironment());
        context.refresh();
        Fallbacks.addTo(context, VARIABLES);
        return context.getEnvironment();
    }
}
