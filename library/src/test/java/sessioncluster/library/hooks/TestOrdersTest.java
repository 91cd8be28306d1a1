package sessioncluster.library.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sessioncluster.library.handover.HandoverTest;
import sessioncluster.library.handover.TwoSlots;
import sessioncluster.library.memory.Visitors;

class TestOrdersTest {

    private static final App.Page PAGE = (request, response) -> response.getWriter().print(request.getSession().getId());

    @TempDir
    Path folder;

    private final HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @Test
    void keptSessionSurvivesRestartsUncountedAndAnUnreadableOneIsDropped() throws Exception {
        String kept;
        try (App app = new App(folder).serving(PAGE).startWithLibrary()) {
            kept = keep(app, "cart");
            keep(app, new HandoverTest.Changed());
            app.session(keep(app, "cart")).setAttribute("lock", new Object());
            begin(app, "not kept");
        }
        for (int real = 0; real < 2; real++) {
            assertEquals("saved " + real + "\nended 0\n", Files.readString(folder.resolve("SESSIONS.count")));
            try (App app = new App(folder).startWithLibrary()) {
                assertEquals("loaded " + real + "\nlive " + (real + 1) + "\nexpired 0\nsaves 1\ntests 1\n", app.read("report"));
                assertEquals("cart", app.session(kept).getAttribute("value"));
                app.sessionWith("real");
            }
        }
    }

    @Test
    void keptSessionsGoThroughSeveralHandoversAndNeverStopOne() throws Exception {
        try (TwoSlots slots = new TwoSlots(folder, PAGE)) {
            String early = keep(slots.old, "early");
            String late = begin(slots.old, "late");
            keep(slots.old, new HandoverTest.Changed());
            slots.old.session(keep(slots.old, "cart")).setAttribute("lock", new Object());
            assertEquals("", slots.share());
            assertEquals("keep", order(slots.old, "keep", late));
            App.await(() -> slots.order("leave").equals("staying 0\nstaying 0\n"));
            slots.stop(slots.old);
            assertEquals("kept 0\nlost 0\n", slots.order("take"));

            App third = slots.start("third");
            for (String phase : List.of("copy", "rehearse", "share")) {
                assertEquals("", slots.order(phase, "third next"));
            }
            assertEquals("early", third.session(early).getAttribute("value"));
            assertEquals("late", third.session(late).getAttribute("value"));
            third.awaitReport("loaded 0\nlive 2\nexpired 0\nsaves 1\ntests 2\nvisitors 0\nhandover 2\n");
        }
    }

    @Test
    void onlyATestSessionWithoutAnObstacleIsKept() throws Exception {
        try (App app = new App(folder).serving(PAGE).startWithLibrary()) {
            String real = app.sessionWith("cart").getId();
            app.context.getManager().findSession(real).setNew(false);
            for (String id : List.of(real, "unknown", begin(app, new Object()))) {
                assertEquals("", order(app, "keep", id));
            }
            assertEquals(real, send(app, "GET", "end", real).body());
        }
        assertEquals("saved 1\nended 0\n", Files.readString(folder.resolve("SESSIONS.count")));
    }

    @Test
    void endReachesBothJvmsAtOnceAndTheAppHearsItOnce() throws Exception {
        List<String> destroyed = new CopyOnWriteArrayList<>();
        try (TwoSlots slots = new TwoSlots(folder, PAGE)) {
            List.of(slots.old, slots.next).forEach(app -> app.recordEndedSessionsIn(destroyed));
            // Several, because the regular sweep may find one just in time.
            List<String> ids = List.of(keep(slots.old, "a"), keep(slots.old, "b"), keep(slots.old, "c"));
            assertEquals("", slots.share());
            for (String id : ids) {
                assertEquals("end", order(slots.next, "end", id));
                assertNull(slots.old.context.getManager().findSession(id));
                assertNull(slots.next.context.getManager().findSession(id));
            }
            assertEquals(ids, destroyed);
        }
    }

    private String begin(App app, Object value) throws Exception {
        String id = send(app, "GET", "moving", "none").body();
        app.session(id).setAttribute("value", value);
        return id;
    }

    private String keep(App app, Object value) throws Exception {
        String id = begin(app, value);
        assertEquals("keep", order(app, "keep", id));
        return id;
    }

    /** Returns the acknowledgement. */
    private String order(App app, String order, String id) throws Exception {
        HttpResponse<String> response = send(app, "OPTIONS", order, id);
        assertEquals(204, response.statusCode());
        assertEquals(List.of("no-store"), response.headers().allValues("Cache-Control"));
        return response.headers().firstValue(Visitors.TEST_HEADER).orElse("");
    }

    private HttpResponse<String> send(App app, String method, String mark, String id) throws IOException, InterruptedException {
        return client.send(HttpRequest.newBuilder(URI.create(app.url())).method(method, HttpRequest.BodyPublishers.noBody())
                .headers(Visitors.TEST_HEADER, mark, "Cookie", "JSESSIONID=" + id).build(), HttpResponse.BodyHandlers.ofString());
    }
}
