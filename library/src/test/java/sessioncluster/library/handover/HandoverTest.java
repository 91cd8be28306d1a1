package sessioncluster.library.handover;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.servlet.AsyncContext;
import javax.servlet.http.HttpServletRequest;
import javax.servlet.http.HttpServletResponse;
import javax.servlet.http.HttpSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.hooks.App;
import sessioncluster.library.memory.Visitors;
import sessioncluster.library.requests.Forwarding;

public class HandoverTest {

    public static final class Changed implements Serializable {
        private static final long serialVersionUID = 1;

        private void readObject(ObjectInputStream stream) {
            throw new IllegalStateException("a visitor's secret");
        }
    }

    static final class Missing implements Serializable {
        private static final long serialVersionUID = 1;

        private void readObject(ObjectInputStream stream) throws ClassNotFoundException {
            throw new ClassNotFoundException("shop.Cart");
        }
    }

    @TempDir
    Path folder;

    private final CompletableFuture<Void> entered = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private final List<String> destroyed = new CopyOnWriteArrayList<>();
    private TwoSlots slots;
    private App old;
    private App next;
    private String id;

    @BeforeEach
    void start() throws Exception {
        slots = new TwoSlots(folder, this::serve);
        old = slots.old;
        next = slots.next;
        id = old.sessionWith(new AtomicInteger()).getId();
        List.of(old, next).forEach(app -> app.recordEndedSessionsIn(destroyed));
    }

    @AfterEach
    void stop() throws Exception {
        released.complete(null);
        slots.close();
    }

    /** The path is a list of actions. */
    private void serve(HttpServletRequest request, HttpServletResponse response) throws IOException {
        HttpSession session = request.getSession(request.getRequestURI().startsWith("/begin"));
        for (String action : session == null ? new String[0] : request.getRequestURI().split("/")) {
            if (action.equals("count")) {
                response.getWriter().print(((AtomicInteger) session.getAttribute("value")).incrementAndGet());
            } else if (action.equals("login")) {
                response.getWriter().print(request.changeSessionId());
            } else if (action.equals("logout")) {
                session.invalidate();
            } else if (action.equals("flush")) {
                response.flushBuffer();
            } else if (action.equals("wait")) {
                entered.complete(null);
                released.join();
            } else if (action.equals("later")) {
                AsyncContext async = request.startAsync();
                entered.complete(null);
                released.thenRun(() -> async.dispatch("/count"));
            } else if (action.equals("events")) {
                request.startAsync().setTimeout(0);
                response.setContentType("text/event-stream");
                response.flushBuffer();
                entered.complete(null);
            } else if (action.equals("where")) {
                response.getWriter().print(request.getLocalPort() == old.tomcat.getConnector().getLocalPort() ? "old" : "next");
            } else if (action.equals("unserializable")) {
                session.setAttribute("thread", new Thread());
            } else if (action.equals("echo")) {
                echo(request, response);
            }
        }
    }

    private static void echo(HttpServletRequest request, HttpServletResponse response) throws IOException {
        response.setStatus(201);
        response.setContentType("text/plain;charset=UTF-8");
        response.addHeader("Set-Cookie", "a=1");
        response.addHeader("Set-Cookie", "b=2");
        List<String> names = Collections.list(request.getHeaderNames());
        names.remove("connection");
        Collections.sort(names);
        response.getWriter().print(List.of(request.getMethod(), request.getRequestURI(), request.getQueryString(),
                request.getRemoteAddr(), names, new String(request.getInputStream().readAllBytes(), UTF_8)));
    }

    private CompletableFuture<String> openRequest(App app, String path) throws Exception {
        CompletableFuture<String> open = slots.send(app, path, id);
        App.await(entered::isDone);
        return open;
    }

    @Test
    void parallelRequestsToBothLoseNoUpdate() throws Exception {
        assertEquals("", slots.share());
        for (int round = 0; round < 25; round++) {
            List<CompletableFuture<String>> open = new ArrayList<>();
            for (int each = 0; each < 8; each++) {
                open.add(slots.send(each % 2 == 0 ? old : next, "count", id));
            }
            open.forEach(CompletableFuture::join);
        }
        assertEquals("201", slots.get(next, "count", id));
    }

    @Test
    void aMoveIsNoLogoutAndKeepsTimesAndSharedObjects() throws Exception {
        HttpSession session = old.session(id);
        long created = System.currentTimeMillis() - 60_000;
        old.context.getManager().findSession(id).setCreationTime(created);
        slots.share();
        // As from a WebSocket, without a request.
        session.setAttribute("same", session.getAttribute("value"));
        session.setMaxInactiveInterval(77);
        slots.stop(old);
        assertEquals("kept 1\nlost 0\n", slots.order("take"));
        HttpSession moved = next.session(id);
        assertSame(moved.getAttribute("value"), moved.getAttribute("same"));
        assertEquals(List.of(created, created), List.of(moved.getCreationTime(), moved.getLastAccessedTime()));
        assertEquals(77, moved.getMaxInactiveInterval());
        assertEquals(List.of(), destroyed);
        assertFalse(Files.exists(folder.resolve("shared")));
        assertEquals("1", slots.get(next, "count", id));
    }

    @Test
    void aChangeIsInTheFileBeforeItsResponse() throws Exception {
        slots.share();
        Path file = folder.resolve("shared").resolve(Base64.getUrlEncoder().withoutPadding().encodeToString(id.getBytes(UTF_8)));
        byte[] before = Files.readAllBytes(file);
        openRequest(old, "count/flush/wait");
        assertFalse(Arrays.equals(before, Files.readAllBytes(file)));
    }

    @ParameterizedTest
    @CsvSource({"wait/count,true", "wait/count,false", "flush/wait/count,false", "later,true", "later,false"})
    void anOpenRequestKeepsItsSessionAndBlocksNobody(String path, boolean isFromBefore) throws Exception {
        CompletableFuture<String> open = isFromBefore ? openRequest(old, path) : null;
        assertEquals("", slots.share());
        open = isFromBefore ? open : openRequest(old, path);
        assertEquals("1old", slots.get(next, "count/where", id));
        assertTrue(slots.order("leave").startsWith("staying 1\n"));
        released.complete(null);
        assertEquals("2", open.join());
        App.await(() -> slots.order("leave").equals("staying 0\nstaying 0\n"));
        assertEquals("3next", slots.get(next, "count/where", id));
    }

    @ParameterizedTest
    @CsvSource({"POST,10,true", "PUT,100000,true", "PATCH,100000,false", "DELETE,0,true"})
    void aForwardedRequestAndItsResponseAreUnchanged(String method, int length, boolean hasLength) throws Exception {
        slots.share();
        openRequest(old, "wait");
        byte[] body = "\u00e4".repeat(length).getBytes(UTF_8);
        List<List<Object>> seen = new ArrayList<>();
        for (App app : List.of(old, next)) {
            HttpResponse<String> response = slots.send(HttpRequest.newBuilder(URI.create(app.url() + "echo/a%20b?c=%26"))
                    .method(method, hasLength ? BodyPublishers.ofByteArray(body) : BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body)))
                    .headers("Cookie", "JSESSIONID=" + id, "X-Forwarded-For", "192.0.2.7")).join();
            seen.add(List.of(response.statusCode(), response.headers().allValues("Set-Cookie"),
                    response.headers().allValues("Content-Type"), response.body()));
        }
        assertEquals(seen.get(0), seen.get(1));
        assertTrue(seen.get(1).toString().contains("192.0.2.7"));
    }

    @Test
    void aVisitorCannotClaimAnotherAddress() throws Exception {
        slots.share();
        assertTrue(slots.send(next, "echo?a", id, Forwarding.HEADER, "guess 1 192.0.2.7").join().contains("127.0.0.1"));
    }

    @Test
    void anIdleEventStreamEndsWhenItsJvmShouldLeave() throws Exception {
        CompletableFuture<String> stream = openRequest(old, "events");
        slots.share();
        assertEquals("old", slots.get(next, "where", id));
        App.await(() -> slots.order("leave").equals("staying 0\nstaying 0\n"));
        assertEquals(List.of("", "next"), List.of(stream.join(), slots.get(next, "where", id)));
    }

    @Test
    void aSessionThatCanNoLongerMoveStaysWhereItIs() throws Exception {
        slots.share();
        slots.get(old, "unserializable", id);
        assertEquals("1old", slots.get(next, "count/where", id));
        App.await(() -> slots.order("leave").startsWith("staying 1\nstays the class java.lang.Thread in the attribute thread"));
        slots.stop(old);
        assertEquals("", slots.get(next, "count/where", id) + slots.get(next, "count/where", id));
        assertEquals("kept 0\nlost 1\n", slots.order("take"));
    }

    @Test
    void sessionsThatCannotMoveKeepNoOtherFromMoving() throws Exception {
        List<String> movable = new ArrayList<>(List.of(id));
        for (int each = 0; each < 5; each++) {
            old.sessionWith(new Thread());
            old.sessionWith(new Missing());
            movable.add(old.sessionWith(new AtomicInteger()).getId());
        }
        assertTrue(slots.order("copy").endsWith("code SESSION_OBSTACLE\n"));
        assertTrue(slots.order("rehearse").endsWith("code SESSION_OBSTACLE\n"));
        slots.order("share");
        movable.forEach(each -> assertEquals("1next", slots.get(next, "count/where", each)));
        slots.stop(old);
        assertEquals("kept 6\nlost 10\n", slots.order("take"));
    }

    @Test
    void aSessionWithLocksIsNotSerializedNextToARequest() throws Exception {
        List<String> wishes = Collections.synchronizedList(new ArrayList<>());
        old.session(id).setAttribute("wishes", wishes);
        slots.share();
        CompletableFuture<String> open = openRequest(old, "wait");
        synchronized (wishes) {
            assertEquals("1", slots.get(old, "count", id));
        }
        released.complete(null);
        open.join();
        assertEquals("2", slots.get(next, "count", id));
    }

    @Test
    void aReleaseWithAnotherCookieWouldNotFindTheSessions() throws Exception {
        next.context.setSessionCookieName("OTHER");
        assertEquals("stays the release has another session cookie or context path\ncode OTHER_COOKIE\n",
                slots.order("copy") + slots.order("rehearse"));
    }

    @Test
    void aLateRequestDoesNotUndoALogout() throws Exception {
        slots.share();
        CompletableFuture<String> stream = openRequest(old, "flush/wait");
        slots.get(next, "logout", id);
        released.complete(null);
        stream.join();
        assertEquals("", slots.get(old, "count", id) + slots.get(next, "count", id));
        assertEquals(List.of(id), destroyed);
    }

    @Test
    void aLoginEndsTheOldIdInBoth() throws Exception {
        slots.share();
        String changed = slots.get(next, "login", id);
        assertEquals(List.of("", "1"), List.of(slots.get(old, "count", id), slots.get(old, "count", changed)));
    }

    @Test
    void aJvmThatRestartsJoinsAgain() throws Exception {
        slots.share();
        slots.get(next, "count", id);
        slots.stop(next);
        assertEquals("2", slots.get(slots.start("next"), "count", id));
    }

    @Test
    void onlyASessionThatIsIdleInBothTimesOutAndOnlyOnce() throws Exception {
        HttpSession idle = old.sessionWith("idle");
        idle.setMaxInactiveInterval(7);
        old.session(id).setMaxInactiveInterval(5);
        slots.share();
        App.await(() -> !slots.get(next, "count", id).isEmpty()
                && old.context.getManager().getActiveSessions() + next.context.getManager().getActiveSessions() == 2);
        assertEquals(List.of(idle.getId()), destroyed);
    }

    @Test
    void theRehearsalNamesOnlyTheClassAndChangesNothing() throws Exception {
        old.sessionWith(new Changed());
        assertEquals("stays " + Obstacle.unreadable(Changed.class.getName()).getMessage() + "\ncode SESSION_OBSTACLE\n", slots.share());
        Files.delete(folder.resolve("order"));
        App.await(() -> next.context.getManager().getActiveSessions() == 0);
        assertEquals("1", slots.get(old, "count", id));
    }

    @Test
    void aSessionThatOnlyTheNewReleaseCanLoadStaysThereInARollback() throws Exception {
        slots.share();
        Missing cart = new Missing();
        next.session(id).setAttribute("cart", cart);
        assertEquals("1next2next", slots.get(next, "count/where", id) + slots.get(old, "count/where", id));
        assertSame(cart, next.session(id).getAttribute("cart"));
        App.await(() -> slots.order("leave", "old next").startsWith("staying 1\nstays the release cannot load the class shop.Cart"));
        slots.stop(next);
        assertEquals("kept 0\nlost 1\n", slots.order("take", "old"));
        assertNull(old.context.getManager().findSession(id));
    }

    @Test
    void theSessionOfTheProofMovesButIsNotCounted() throws Exception {
        String proof = slots.send(old, "begin/login", "none", Visitors.TEST_HEADER, "moving").join();
        assertEquals("", slots.order("copy") + slots.order("rehearse"));
        assertEquals("next", slots.get(next, "where", proof));
        slots.order("share");
        slots.stop(old);
        assertEquals("kept 1\nlost 0\n", slots.order("take"));
    }

    @Test
    void onlyNewSessionsOfTestVisitorsStayBehind() throws Exception {
        slots.send(old, "begin", "../none", Visitors.TEST_HEADER, "1").join();
        old.context.getManager().findSession(id).setNew(false);
        slots.send(old, "count", id, Visitors.TEST_HEADER, "1").join();
        old.awaitReport("loaded 0\nlive 2\nexpired 0\nsaves 1\ntests 1\nvisitors 1\nhandover 2\n");
        slots.share();
        assertEquals(1, next.context.getManager().getActiveSessions());
    }
}
