package sessioncluster.library.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.servlet.http.HttpSession;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.session.StandardManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.NestedExceptionUtils;
import sessioncluster.library.copying.Habits;
import sessioncluster.library.hooks.App;

class SavedSessionsTest {

    @TempDir
    Path folder;

    @Test
    void sessionsSurviveARestartButNotACrash() throws Exception {
        String id = saveSessionWith("cart");
        assertTrue(id.endsWith(".blue1"));
        assertEquals("saved 1\ndamaged 0\n", Files.readString(folder.resolve("SESSIONS.count")));
        try (App app = new App(folder)) {
            app.variables.put("SLOT_MUST_LOAD", "1");
            assertEquals("cart", app.startWithLibrary().session(id).getAttribute("value"));
            assertEquals("loaded 1\nlive 1\nexpired 0\nsaves 1\n", app.read("report"));
            assertNothingSaved();
        }
    }

    @Test
    void unserializableFieldCostsOnlyItsAttribute() throws Exception {
        String damaged;
        String whole;
        try (App app = new App(folder).startWithLibrary()) {
            HttpSession session = app.sessionWith(new ArrayList<>(List.of(new Object())));
            session.setAttribute("failing", new Failing());
            session.setAttribute("login", "ada");
            damaged = session.getId();
            whole = app.sessionWith("cart").getId();
        }
        assertEquals("saved 2\ndamaged 1\n", Files.readString(folder.resolve("SESSIONS.count")));
        try (App app = new App(folder).startWithLibrary()) {
            assertEquals("cart", app.session(whole).getAttribute("value"));
            assertEquals("ada", app.session(damaged).getAttribute("login"));
            assertNull(app.session(damaged).getAttribute("value"));
        }
    }

    @Test
    void noSessionsAreCountedAsZero() throws Exception {
        new App(folder).startWithLibrary().close();
        assertEquals("saved 0\ndamaged 0\n", Files.readString(folder.resolve("SESSIONS.count")));
    }

    @Test
    void releaseThatTurnsSavingOffStillLoads() throws Exception {
        saveSessionWith("cart");
        try (App app = new App(folder)) {
            app.properties.put("server.servlet.session.persistent", "false");
            assertEquals("loaded 1\nlive 1\nexpired 0\n", app.startWithLibrary().read("report"));
        }
        assertNothingSaved();
    }

    @Test
    void unreadableFileFailsOnlyAStartThatMustLoadIt() throws Exception {
        Files.writeString(folder.resolve("SESSIONS.ser"), "no sessions");
        try (App app = new App(folder).startWithLibrary()) {
            assertTrue(app.read("report").startsWith("loaded 0\n"));
        }
        try (App app = new App(folder)) {
            app.variables.put("SLOT_MUST_LOAD", "1");
            Throwable failure = assertThrows(LifecycleException.class, app::startWithLibrary);
            assertEquals("This release cannot load the saved sessions", NestedExceptionUtils.getRootCause(failure).getMessage());
        }
    }

    @Test
    void sessionGetsTheSingletonsOfTheNextJvm() throws Exception {
        String id;
        try (App app = new App(folder).startWithLibrary()) {
            id = app.sessionWith(new Habits.Basket(app.bean("prices", new Habits.Prices()), app.bean("orders", new Habits.Orders()))).getId();
        }
        assertEquals("saved 1\ndamaged 0\n", Files.readString(folder.resolve("SESSIONS.count")));
        try (App app = new App(folder)) {
            List<Object> own = List.of(app.bean("prices", new Habits.Prices()), app.bean("orders", new Habits.Orders()).open);
            Habits.Basket basket = (Habits.Basket) app.startWithLibrary().session(id).getAttribute("value");
            assertSame(own.get(0), basket.prices);
            assertSame(own.get(1), basket.queue);
        }
    }

    @Test
    void attributeThatWouldLoseATransientValueIsDroppedAndCounted() throws Exception {
        String id = saveSessionWith(new Habits.Note());
        assertEquals("saved 1\ndamaged 1\n", Files.readString(folder.resolve("SESSIONS.count")));
        try (App app = new App(folder).startWithLibrary()) {
            assertNull(app.session(id).getAttribute("value"));
        }
    }

    @Test
    void listenerIsPassivatedOnceAndActivatedOnce() throws Exception {
        String id = saveSessionWith(new Habits.Draft());
        try (App app = new App(folder).startWithLibrary()) {
            Habits.Draft draft = (Habits.Draft) app.session(id).getAttribute("value");
            assertEquals(List.of("dear", "PA"), List.of(draft.text.toString(), draft.events));
        }
    }

    @Test
    void fileThatTomcatItselfHasWrittenIsLoaded() throws Exception {
        String id;
        try (App app = new App(folder)) {
            StandardManager manager = new StandardManager();
            manager.setPathname(folder.resolve("SESSIONS.ser").toString());
            app.context.setManager(manager);
            app.tomcat.start();
            id = app.sessionWith(new Habits.Draft()).getId();
        }
        try (App app = new App(folder).startWithLibrary()) {
            assertEquals("dear", ((Habits.Draft) app.session(id).getAttribute("value")).text.toString());
            assertTrue(app.read("report").startsWith("loaded 1\n"));
        }
    }

    private String saveSessionWith(Object value) throws Exception {
        try (App app = new App(folder).startWithLibrary()) {
            return app.sessionWith(value).getId();
        }
    }

    private void assertNothingSaved() {
        assertFalse(Files.exists(folder.resolve("SESSIONS.ser")));
        assertFalse(Files.exists(folder.resolve("SESSIONS.count")));
    }

    /** Tomcat would give up its whole file for this. */
    private static final class Failing implements Serializable {
        private static final long serialVersionUID = 1;

        private void writeObject(ObjectOutputStream stream) {
            throw new IllegalStateException("closed");
        }
    }
}
