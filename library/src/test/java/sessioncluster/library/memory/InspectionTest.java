package sessioncluster.library.memory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import sessioncluster.library.copying.Habits;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.hooks.App;
import sessioncluster.library.support.TextFiles;

class InspectionTest {

    private static final String ALL_FINE = "unsaveable 0\nunchecked 0\n";
    private static final String ONE_UNCHECKED = "unsaveable 0\nunchecked 1\n";
    private static final Duration SHORT = Duration.ofMillis(200);

    @TempDir
    Path folder;

    private final HttpClient browser = HttpClient.newHttpClient();
    private final AtomicInteger trials = new AtomicInteger();
    private final Attribute counted = new Attribute(stream -> trials.incrementAndGet());
    private final CompletableFuture<Void> hasArrived = new CompletableFuture<>();
    private final CompletableFuture<Void> mayEnd = new CompletableFuture<>();
    private App app;
    private int questions;

    @BeforeEach
    void start() throws Exception {
        app = new App(folder).serving((request, response) -> {
            request.getSession().setAttribute("value", counted);
            if (request.getRequestURI().equals("/login")) {
                request.changeSessionId();
            }
            hasArrived.complete(null);
            if (request.getRequestURI().equals("/async")) {
                mayEnd.thenRun(request.startAsync()::complete);
            } else {
                mayEnd.join();
            }
        });
        app.variables.put("SLOT_RUNTIME", Files.createDirectory(folder.resolve("run")).toString());
        app.variables.put("SLOT_HANDOVER", folder.resolve("order").toString());
        app.variables.put("SLOT_SHARED", folder.toString());
        app.startWithLibrary();
    }

    @AfterEach
    void stop() throws Exception {
        mayEnd.complete(null);
        Arrays.stream(app.context.getManager().findSessions()).forEach(app.context.getManager()::remove);
        app.close();
    }

    @Test
    void sessionsAreSerializedOnlyOnceForEachQuestion() throws Exception {
        for (int live = 1; live <= 3; live++) {
            app.sessionWith(counted);
            awaitReportOf(live);
        }
        assertEquals(0, trials.get());
        assertEquals(ALL_FINE, inspect());
        for (int live = 4; live <= 5; live++) {
            app.sessionWith(counted);
            awaitReportOf(live);
        }
        assertEquals(3, trials.get());
    }

    @Test
    void fieldInsideAnAttributeIsNamed() throws Exception {
        for (int made = 0; made < 500; made++) {
            app.sessionWith(new ArrayList<>(List.of(new Object())));
        }
        assertEquals("unsaveable 500\nunchecked 0\nstays the class java.lang.Object in the attribute value cannot be serialized. "
                + "Make it Serializable, or keep it out of the session\n", inspect());
    }

    @Test
    void oneUnsaveableSessionAmongManyIsFound() throws Exception {
        IntStream.range(0, 3000).forEach(made -> app.sessionWith("cart"));
        app.context.getManager().findSessions()[2999].getSession().setAttribute("value", new Object());
        assertTrue(inspect().startsWith("unsaveable 1\nunchecked 0\n"));
    }

    @Test
    void picturesNeedNoHeapToBeCheckedAndMeasured() throws Exception {
        IntStream.range(0, 3).forEach(made -> app.sessionWith(new byte[2 * 1024 * 1024]));
        app.freeHeap = 1_000_000;
        assertEquals(ALL_FINE + "tested 0\nkilobytes 6144\n", inspect(" redis"));
        assertEquals(ALL_FINE + "kilobytes 6144\n", inspect(""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"page", "login", "async", "first-visit"})
    void sessionWithAnOpenRequestIsLeftAlone(String page) throws Exception {
        CompletableFuture<?> response = request(page, page.equals("first-visit") ? "none" : app.sessionWith("cart").getId());
        hasArrived.join();
        app.limitChecksTo(SHORT);
        assertEquals(ONE_UNCHECKED, inspect());
        assertEquals(0, trials.get());
        mayEnd.complete(null);
        response.join();
        app.limitChecksTo(App.AMPLE);
        assertEquals(ALL_FINE, inspect());
    }

    @Test
    void requestWaitsForItsSessionButNotForEver() throws Exception {
        String id = app.sessionWith(new Attribute(stream -> {
            trials.incrementAndGet();
            mayEnd.join();
        })).getId();
        // The inspection must reach the session within its limit, so a slow machine gets a longer one.
        long asked = 0;
        Duration limit = SHORT;
        while (trials.get() == 0) {
            limit = limit.multipliedBy(2);
            app.limitChecksTo(limit);
            Files.deleteIfExists(folder.resolve("run/inspection"));
            asked = System.nanoTime();
            TextFiles.replace(folder.resolve("run.inspect"), limit.toString());
            App.await(() -> trials.get() == 1 || Files.exists(folder.resolve("run/inspection")));
        }
        request("page", id);
        App.await(hasArrived::isDone);
        assertTrue(System.nanoTime() - asked >= limit.toNanos());
        assertFalse(Files.exists(folder.resolve("run/inspection")));
    }

    @Test
    void handoverCopiesASessionOnlyAfterItsOpenRequest() throws Exception {
        CompletableFuture<?> response = request("page", app.sessionWith("cart").getId());
        hasArrived.join();
        TextFiles.replace(folder.resolve("order"), "copy 1 green1 blue1");
        App.await(() -> Files.exists(folder.resolve("report.handover")));
        assertEquals(0, trials.get());
        mayEnd.complete(null);
        response.join();
        App.await(() -> trials.get() > 0);
        Files.delete(folder.resolve("order"));
    }

    @Test
    void endlessSessionIsGivenUp() throws Exception {
        app.sessionWith(new Attribute(stream -> {
            while (true) {
                LockSupport.parkNanos(1_000_000);
                stream.writeObject(new int[0]);
            }
        }));
        app.limitChecksTo(Duration.ofSeconds(1));
        assertEquals(ONE_UNCHECKED, inspect());
    }

    @Test
    void largeSessionIsGivenUpInANearlyFullHeap() throws Exception {
        app.sessionWith(IntStream.range(0, 10_000).boxed().toArray());
        app.sessionWith("cart");
        app.freeHeap = 1_000_000;
        assertEquals(ONE_UNCHECKED + "stays " + Obstacle.fullHeap().getMessage() + "\n", inspect());
    }

    @Test
    void onlyTheSessionsThatShareAnObjectAreCounted() throws Exception {
        List<String> queue = new ArrayList<>();
        List.of(queue, queue, new ArrayList<>()).forEach(app::sessionWith);
        assertTrue(inspect().startsWith("unsaveable 2\nunchecked 0\nstays several sessions share one java.util.ArrayList"));
    }

    @Test
    void obstacleToMovingIsNoFaultForRedisAndHidesNone() throws Exception {
        List<String> queue = new ArrayList<>();
        List.of(queue, queue).forEach(app::sessionWith);
        assertTrue(inspect(" redis").endsWith("tested 2\nkilobytes 0\n"));
        app.context.getManager().findSessions()[0].setPrincipal(() -> "ada");
        app.context.getManager().findSessions()[0].getSession().setAttribute("prices", app.bean("prices", new Habits.Prices()));
        assertTrue(inspect(" redis").lines().anyMatch(line -> line.startsWith("unfit ") && line.contains("Habits$Prices")));
    }

    @Test
    void sessionsAreTestedForRedisEvenIfSavingIsOff() throws Exception {
        app.close();
        app = new App(folder);
        app.properties.put("server.servlet.session.persistent", "false");
        app.variables.put("SLOT_RUNTIME", Files.createDirectory(folder.resolve("unsaved")).toString());
        app.startWithLibrary().sessionWith(new Object());
        TextFiles.replace(folder.resolve("unsaved.inspect"), "1 redis");
        App.await(() -> Files.exists(folder.resolve("unsaved/inspection")));
        assertTrue(app.read("unsaved/inspection").contains("\nunfit the class java.lang.Object "));
        assertTrue(app.read("unsaved/app").contains("inspects 1\n"));
    }

    private CompletableFuture<?> request(String page, String id) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(app.url() + page)).header("Cookie", "JSESSIONID=" + id).build();
        return browser.sendAsync(request, HttpResponse.BodyHandlers.discarding());
    }

    private void awaitReportOf(int live) throws Exception {
        App.await(() -> app.read("report").contains("live " + live + "\n"));
    }

    private String inspect() throws Exception {
        return inspect("").replaceFirst("kilobytes [0-9]+\n$", "");
    }

    private String inspect(String topic) throws Exception {
        String question = ++questions + topic + "\n";
        TextFiles.replace(folder.resolve("run.inspect"), question);
        App.await(() -> Files.exists(folder.resolve("run/inspection")) && app.read("run/inspection").startsWith(question));
        return app.read("run/inspection").substring(question.length());
    }

    private interface Writer {
        void write(ObjectOutputStream stream) throws IOException;
    }

    private static final class Attribute implements Serializable {
        private static final long serialVersionUID = 1;

        private final transient Writer writer;

        Attribute(Writer writer) {
            this.writer = writer;
        }

        private void writeObject(ObjectOutputStream stream) throws IOException {
            writer.write(stream);
        }

        private Object readResolve() {
            return "copy";
        }
    }
}
