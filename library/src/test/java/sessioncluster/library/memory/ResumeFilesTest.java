package sessioncluster.library.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sessioncluster.library.hooks.App;

class ResumeFilesTest {

    @TempDir
    Path folder;
    private Path permit;

    @BeforeEach
    void allow() throws IOException {
        permit = Files.writeString(folder.resolve("only-server"), "900\n");
    }

    @Test
    void sessionsAreResumedOnceSoThatACrashRevivesNone() throws Exception {
        String id = stopWithSession(app());
        assertEquals("saved 1\n", Files.readString(folder.resolve("resume.count")));
        try (App app = app().startWithLibrary()) {
            assertEquals("cart", app.session(id).getAttribute("value"));
            assertNothingToResume();
            app.session(id).invalidate();
        }
        assertGone(id, app());
    }

    @Test
    void serverAmongOthersResumesNothingNotEvenLater() throws Exception {
        String id = stopWithSession(app());
        Files.delete(permit);
        assertGone(id, app());
        allow();
        assertGone(id, app());
    }

    @Test
    void drainingSlotResumesNothing() throws Exception {
        assertGone(stopWithSession(app()), new App(folder));
    }

    @Test
    void oldFileIsNotLoaded() throws Exception {
        String id = stopWithSession(app());
        Files.setLastModifiedTime(folder.resolve("resume.ser"), FileTime.from(Instant.now().minusSeconds(901)));
        assertGone(id, app());
    }

    @ParameterizedTest
    @ValueSource(strings = {"SLOT_HANDOVER", "SLOT_MOVE"})
    void stopDuringAHandoverOrASwapLeavesNothing(String variable) throws Exception {
        Path order = folder.resolve("order");
        try (App app = app()) {
            app.variables.put(variable, order.toString());
            app.startWithLibrary().sessionWith("cart");
            Files.writeString(order, "");
        }
        assertNothingToResume();
    }

    private App app() {
        App app = new App(folder);
        app.variables.put("SLOT_RESUME", permit.toString());
        return app;
    }

    private String stopWithSession(App app) throws Exception {
        String id;
        try (app) {
            id = app.startWithLibrary().sessionWith("cart").getId();
        }
        // The unit does this before the next start.
        Files.delete(folder.resolve("SESSIONS.ser"));
        return id;
    }

    private void assertGone(String id, App next) throws Exception {
        try (next) {
            assertNull(next.startWithLibrary().context.getManager().findSession(id));
            assertNothingToResume();
        }
    }

    private void assertNothingToResume() {
        assertFalse(Files.exists(folder.resolve("resume.ser")));
        assertFalse(Files.exists(folder.resolve("resume.count")));
    }
}
