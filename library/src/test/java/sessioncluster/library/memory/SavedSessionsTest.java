package sessioncluster.library.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.servlet.http.HttpSession;
import org.apache.catalina.LifecycleException;
import org.apache.catalina.session.StandardManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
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
        assertEquals("saved 1\nended 0\n", Files.readString(folder.resolve("SESSIONS.count")));
        try (App app = new App(folder)) {
            app.variables.put("SLOT_MUST_LOAD", "1");
            assertEquals("cart", app.startWithLibrary().session(id).getAttribute("value"));
            assertEquals("loaded 1\nlive 1\nexpired 0\nsaves 1\n", app.read("report"));
            assertNothingSaved();
        }
    }

    static Stream<Object> unsaveableValues() {
        return Stream.of(new Object(), new ArrayList<>(List.of(new Object())), new Failing(), new Habits.Note(),
                List.of(new byte[100_000], new Habits.Note()));
    }

    @ParameterizedTest
    @MethodSource("unsaveableValues")
    void sessionThatCannotBeSavedWholeEnds(Object value) throws Exception {
        List<String> destroyed = new ArrayList<>();
        String ended;
        String whole;
        try (App app = new App(folder).startWithLibrary()) {
            app.recordEndedSessionsIn(destroyed);
            HttpSession session = app.sessionWith(value);
            session.setAttribute("login", "ada");
            ended = session.getId();
            whole = app.sessionWith("cart").getId();
        }
        assertEquals("saved 1\nended 1\n", Files.readString(folder.resolve("SESSIONS.count")));
        assertEquals(List.of(ended), destroyed);
        try (App app = new App(folder).startWithLibrary()) {
            assertEquals("cart", app.session(whole).getAttribute("value"));
            assertNull(app.context.getManager().findSession(ended));
        }
    }

    @Test
    void sessionThatFailsToLoadEndsNoOther() throws Exception {
        List<String> loadable = new ArrayList<>();
        try (App app = new App(folder).startWithLibrary()) {
            for (int each = 0; each < 10; each++) {
                app.sessionWith(new Changed());
                loadable.add(app.sessionWith("cart").getId());
            }
        }
        assertEquals("saved 20\nended 0\n", Files.readString(folder.resolve("SESSIONS.count")));
        try (App app = new App(folder).startWithLibrary()) {
            assertTrue(app.read("report").startsWith("loaded 10\nlive 10\n"));
            for (String id : loadable) {
                assertEquals("cart", app.session(id).getAttribute("value"));
            }
        }
    }

    @Test
    void sessionEndsWithTheLoginThatTomcatKeeps() throws Exception {
        try (App app = new App(folder).startWithLibrary()) {
            app.context.getManager().findSession(app.sessionWith("cart").getId()).setPrincipal(() -> "ada");
        }
        assertEquals("saved 0\nended 1\n", Files.readString(folder.resolve("SESSIONS.count")));
    }

    @Test
    void fullHeapNeitherEndsASessionNorHidesAnUnserializableValue() throws Exception {
        try (App app = new App(folder).startWithLibrary()) {
            Object[] many = IntStream.range(0, 10_000).boxed().toArray();
            app.sessionWith(many.clone());
            app.sessionWith(new Object[] {many, new Object()});
            app.freeHeap = 1000;
        }
        assertEquals("saved 1\nended 1\n", Files.readString(folder.resolve("SESSIONS.count")));
    }

    @Test
    void noSessionsAreCountedAsZero() throws Exception {
        new App(folder).startWithLibrary().close();
        assertEquals("saved 0\nended 0\n", Files.readString(folder.resolve("SESSIONS.count")));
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
        assertEquals("saved 1\nended 0\n", Files.readString(folder.resolve("SESSIONS.count")));
        try (App app = new App(folder)) {
            List<Object> own = List.of(app.bean("prices", new Habits.Prices()), app.bean("orders", new Habits.Orders()).open);
            Habits.Basket basket = (Habits.Basket) app.startWithLibrary().session(id).getAttribute("value");
            assertSame(own.get(0), basket.prices);
            assertSame(own.get(1), basket.queue);
        }
    }

    @Test
    void sessionEndsIfItsListenerDoesNotRestoreAValue() throws Exception {
        String id = saveSessionWith(new Habits.ForgetfulDraft());
        assertEquals("saved 1\nended 0\n", Files.readString(folder.resolve("SESSIONS.count")));
        try (App app = new App(folder).startWithLibrary()) {
            assertNull(app.context.getManager().findSession(id));
            assertTrue(app.read("report").startsWith("loaded 0\nlive 0\n"));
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

    private static final class Changed implements Serializable {
        private static final long serialVersionUID = 1;

        private void readObject(ObjectInputStream stream) {
            throw new IllegalStateException("of another release");
        }
    }

    /** Tomcat would give up its whole file for this. */
    private static final class Failing implements Serializable {
        private static final long serialVersionUID = 1;

        private void writeObject(ObjectOutputStream stream) {
            throw new IllegalStateException("closed");
        }
    }
}
