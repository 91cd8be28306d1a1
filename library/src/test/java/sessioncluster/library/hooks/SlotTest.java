package sessioncluster.library.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.web.server.WebServerFactory;
import org.springframework.context.support.GenericApplicationContext;
import sessioncluster.library.Start;
import sessioncluster.library.copying.Heap;

class SlotTest {

    @TempDir
    Path folder;

    @Test
    void unknownVersionHidesTheSessionsInsteadOfFailing() throws Exception {
        JvmState jvm = new JvmState(Map.of("SLOT_REPORT", folder.resolve("report").toString()), new Heap(Heap::free));
        assertFalse(jvm.slot.attempt("watch Tomcat 99", () -> {
            throw new NoSuchMethodError();
        }));
        assertEquals("hidden the library cannot watch Tomcat 99\nempty 0\n", Files.readString(folder.resolve("report")));
    }

    @Test
    void hiddenSessionsDoNotCountAsLoaded() {
        JvmState jvm = new JvmState(Map.of("SLOT_MUST_LOAD", "2"), new Heap(Heap::free));
        jvm.slot.requireLoaded(2);
        assertThrows(IllegalStateException.class, () -> jvm.slot.requireLoaded(1));
        jvm.slot.report.hide("Shiro keeps the sessions");
        assertThrows(IllegalStateException.class, () -> jvm.slot.requireLoaded(2));
    }

    @Test
    void unknownWebServerHidesTheSessions() {
        JvmState jvm = new JvmState(Map.of(), new Heap(Heap::free));
        new SpringHooks(jvm, new GenericApplicationContext()).postProcessAfterInitialization(new Other(), "server");
        assertEquals(Optional.of("the app uses SlotTest.Other"), jvm.slot.report.hidden());
    }

    @Test
    void noBeanIsAdded() {
        try (GenericApplicationContext with = new GenericApplicationContext();
                GenericApplicationContext without = new GenericApplicationContext()) {
            new Start().initialize(with);
            with.refresh();
            without.refresh();
            assertEquals(without.getBeansOfType(Object.class).keySet(), with.getBeansOfType(Object.class).keySet());
        }
    }

    private static final class Other implements WebServerFactory {
    }
}
