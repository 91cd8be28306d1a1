package kit.habits;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.function.Supplier;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.web.servlet.FlashMapManager;
import org.springframework.web.servlet.support.SessionFlashMapManager;

/** A shop with habits that are harmless as long as its sessions stay in one JVM. */
@SpringBootApplication
@EnableScheduling
public class Habits {

    /** Stands for the world outside, which is the same for all JVMs of a host. */
    static final Path OUTSIDE = Path.of(System.getenv("LOGS_DIRECTORY"));

    public static void main(String[] arguments) {
        SpringApplication.run(Habits.class, arguments);
    }

    /** Records a side effect. */
    static void effect(String visitor, String text) {
        try {
            String line = visitor + " " + text + "\n";
            Files.writeString(OUTSIDE.resolve("effects.log"), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    /** Returns an attribute. It is set only once, so later changes happen in place. */
    @SuppressWarnings("unchecked")
    static <T> T kept(HttpSession session, String name, Supplier<T> first) {
        if (session.getAttribute(name) == null) {
            session.setAttribute(name, first.get());
        }
        return (T) session.getAttribute(name);
    }

    /** On a busy machine, a release can outlast the usual three minutes of a flash attribute. */
    @Bean
    FlashMapManager flashMapManager() {
        SessionFlashMapManager manager = new SessionFlashMapManager();
        manager.setFlashMapTimeout(1800);
        return manager;
    }
}
