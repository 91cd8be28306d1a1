package sessioncluster.library.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.servlet.http.Cookie;
import org.apache.catalina.session.StandardManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TomcatHooksTest {

    static final class Tokens {
        final Map<String, String> users = new ConcurrentHashMap<>();
    }

    @TempDir
    Path folder;

    @Test
    void reportFollowsTheSessions() throws Exception {
        try (App app = new App(folder).startWithLibrary()) {
            app.sessionWith("cart");
            app.sessionWith("logout").invalidate();
            app.awaitReport("loaded 0\nlive 1\nexpired 1\nsaves 1\n");
        }
    }

    @Test
    void sessionsOfAnotherManagerAreHidden() throws Exception {
        try (App app = new App(folder)) {
            app.context.setManager(new StandardManager() { });
            assertTrue(app.startWithLibrary().read("report").matches("hidden \\S+ keeps the sessions\nempty 0\n"));
        }
        assertFalse(Files.exists(folder.resolve("SESSIONS.count")));
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 1"})
    void unknownCookieMeansSessionsInMemoryOnlyIfAMapHasItsValue(boolean isKept, int empty) throws Exception {
        Tokens tokens = new Tokens();
        App.Page login = (request, response) -> {
            tokens.users.put(isKept ? "t0ken" : "other", "ada");
            response.addCookie(new Cookie("my_session", "t0ken"));
        };
        try (App app = new App(folder).serving(login)) {
            app.bean("tokens", tokens);
            app.variables.put("SLOT_ID", "blue");
            app.variables.put("SLOT_HANDOVER", folder.resolve("order").toString());
            app.variables.put("SLOT_SHARED", folder.toString());
            URI.create(app.startWithLibrary().url()).toURL().openStream().close();
            App.await(() -> app.read("report").matches("(?s)hidden.*visitors 0.*"));
            String hidden = "hidden the app sets a session cookie that is not Tomcat's\nempty " + empty;
            assertEquals(hidden + "\nvisitors 0\nhandover 2\n", app.read("report"));
        }
        assertFalse(Files.exists(folder.resolve("SESSIONS.count")));
    }

    @ParameterizedTest
    @CsvSource({
        "JSESSIONID=1; Path=/, true", "connect.sid=1, true", "SESSION=1; Max-Age=01800, true",
        "SESSION=; Path=/, false", "SESSION=gone; Max-Age=0, false", "sidebar=open, false", "assessment=1, false",
    })
    void sessionCookiesAreKnownByTheirNames(String header, boolean startsSession) {
        assertEquals(startsSession, UnknownStoreDetector.startsSession(header));
    }

    @ParameterizedTest
    @CsvSource({"100, false, 4096", "100, true, 100", "50, false, 50"})
    void acceptCountIsRaisedUnlessTheAppSetsIt(String given, boolean isProperty, int expected) throws Exception {
        try (App app = new App(folder)) {
            app.tomcat.getConnector().setProperty("acceptCount", given);
            if (isProperty) {
                app.properties.put("server.tomcat.accept-count", given);
            }
            assertEquals(expected, app.startWithLibrary().tomcat.getConnector().getProperty("acceptCount"));
        }
    }

    @Test
    void appStartsIfTheReportCannotBeWritten() throws Exception {
        try (App app = new App(folder)) {
            app.variables.put("SLOT_REPORT", folder.resolve("missing/report").toString());
            assertTrue(app.startWithLibrary().sessionWith("cart").getId().endsWith(".blue1"));
        }
    }
}
