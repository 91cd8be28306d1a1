package sessioncluster.library.support;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TurnsTest {

    @Test
    void requestsOfOneJvmAreParallelAndTheOtherWaitsForTheLast(@TempDir Path folder) throws Exception {
        try (Turns old = new Turns(folder.resolve("lock")); Turns next = new Turns(folder.resolve("lock"))) {
            assertTrue(old.tryToBegin("session") && old.tryToBegin("session"));
            assertTrue(next.tryToBegin("another"));
            old.end("session");
            assertFalse(next.tryToBegin("session"));
            old.end("session");
            assertTrue(next.tryToBegin("session"));
        }
    }
}
