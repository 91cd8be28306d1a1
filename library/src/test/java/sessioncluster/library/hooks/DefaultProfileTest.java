package sessioncluster.library.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

class DefaultProfileTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', value = {
        "module | shop.name=a | ''",
        "module | spring.profiles.active=dev | dev",
        "module | spring.profiles.active=prod,eu | prod,eu",
        "module | spring.profiles.active=${SPRING_PROFILES_ACTIVE:prod} | ''",
        "module | spring.profiles.active=${SPRING_PROFILES_ACTIVE:dev} | dev",
        "module | spring.profiles.active=${SPRING_PROFILES_ACTIVE} | ''",
        "module | spring.profiles.default=dev | dev",
        "module | spring.profiles.default=prod | ''",
        "module | spring.config.activate.on-profile=default | default",
        "module | spring.config.activate.on-profile=!prod | ''",
        "module-default | shop.name=a | default",
        "module-dev | shop.name=a | ''",
    })
    void findsWhatProdTurnsOffInAnImport(String file, String line, String displaced, @TempDir Path folder) throws IOException {
        Files.writeString(folder.resolve("application.properties"), "spring.config.import=optional:module.properties");
        Files.writeString(folder.resolve(file + ".properties"), line);
        StandardEnvironment environment = new StandardEnvironment() {
            @Override
            public Map<String, Object> getSystemEnvironment() {
                return Map.of("SPRING_PROFILES_ACTIVE", "prod");
            }
        };
        environment.getPropertySources().addFirst(
                new MapPropertySource("commandLineArgs", Map.of("spring.config.location", folder.toUri().toString())));
        ConfigDataEnvironmentPostProcessor.applyTo(environment);
        GenericApplicationContext context = new GenericApplicationContext();
        context.setEnvironment(environment);
        context.refresh();
        assertEquals(displaced, String.join(",", new DefaultProfile(context).displaced()));
    }
}
