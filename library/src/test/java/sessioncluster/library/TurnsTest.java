package sessioncluster.library;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TurnsTest {

    @Test
    void requestsOfOneJvmAreParallelAndTheOtherWaitsForTheLast(@TempDir Path folder) throws Exception {
        try (Turns old = new Turns(folder.resolve("lock")); Turns next = new Turns(folder.resolve("lock"))) {
            Turns.Turn first = old.take("session");
            Turns.Turn second = old.takeIfFree("session").orElseThrow();
            assertTrue(next.takeIfFree("another").isPresent());
            first.end();
            first.end();
            assertFalse(next.takeIfFree("session").isPresent());
            second.end();
            assertTrue(next.takeIfFree("session").isPresent());
        }
    }
}
