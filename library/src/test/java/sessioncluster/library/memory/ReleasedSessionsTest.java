package sessioncluster.library.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import kit.sample.StoredCart;
import org.apache.catalina.Session;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sessioncluster.library.hooks.App;

/** Loads the files that the JVMs of released versions have saved (tests/samples/README.md). */
class ReleasedSessionsTest {

    @TempDir
    Path folder;

    // Before 0.4.0, a session was saved with copies of the singletons that it refers to.
    @ParameterizedTest
    @CsvSource({"0.2.0, false", "0.3.0, false", "0.4.0, true", "0.5.0, true", "0.6.0, true", "0.7.0, true", "0.8.0, true"})
    void allSessionsAreLoadedWhole(String version, boolean namesSingletons) throws Exception {
        try (InputStream sample = getClass().getResourceAsStream("/saved-sessions/" + version + ".ser")) {
            Files.copy(sample, folder.resolve("SESSIONS.ser"));
        }
        try (App app = new App(folder)) {
            StoredCart.Catalog catalog = app.bean("catalog", new StoredCart.Catalog());
            Session[] sessions = app.startWithLibrary().context.getManager().findSessions();
            assertEquals(3, sessions.length);
            for (Session session : sessions) {
                StoredCart cart = (StoredCart) session.getSession().getAttribute("cart");
                assertEquals(List.of("tea", "café"), cart.items);
                assertEquals(session.getId(), cart.sessionId);
                assertEquals("ada", session.getSession().getAttribute("user"));
                assertNotNull(cart.catalog);
                assertEquals(namesSingletons, cart.catalog == catalog);
            }
        }
    }
}
