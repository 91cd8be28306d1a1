package sessioncluster.library;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.servlet.http.HttpServletRequest;
import javax.servlet.http.HttpServletResponse;
import javax.servlet.http.HttpSession;
import javax.servlet.http.HttpSessionEvent;
import javax.servlet.http.HttpSessionListener;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HandoverTest {

    static final class Changed implements Serializable {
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
        Object[] listeners = {new HttpSessionListener() {
            @Override
            public void sessionDestroyed(HttpSessionEvent event) {
                destroyed.add(event.getSession().getId());
            }
        }};
        List.of(old, next).forEach(app -> app.context.setApplicationLifecycleListeners(listeners));
    }

    @AfterEach
    void stop() throws Exception {
        released.complete(null);
        slots.close();
    }

    /** The path is a list of actions. */
    private void serve(HttpServletRequest request, HttpServletResponse response) throws IOException {
        HttpSession session = request.getSession(request.getRequestURI().equals("/begin"));
        for (String action : session == null ? new String[0] : request.getRequestURI().split("/")) {
            if (action.equals("count")) {
                response.getWriter().print(((AtomicInteger) session.getAttribute("value")).incrementAndGet());
            } else if (action.equals("login")) {
                response.getWriter().print(request.changeSessionId());
            } else if (action.equals("logout")) {
                session.invalidate();
            } else if (action.equals("note")) {
                session.setAttribute("note", "late");
            } else if (action.equals("flush")) {
                response.flushBuffer();
            } else if (action.equals("wait")) {
                entered.complete(null);
                released.join();
            }
        }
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
    void aChangeIsSharedBeforeItsResponseAndNobodyWaitsForAStream() throws Exception {
        slots.share();
        CompletableFuture<String> stream = openRequest(old, "count/flush/wait/note");
        assertEquals("2", slots.get(next, "count", id));
        released.complete(null);
        assertEquals("1", stream.join());
        assertEquals("3", slots.get(next, "count", id));
        assertEquals("late", next.session(id).getAttribute("note"));
    }

    @Test
    void aReleaseWithAnotherCookieWouldNotFindTheSessions() throws Exception {
        next.context.setSessionCookieName("OTHER");
        assertEquals("stays the release has another session cookie or context path\n",
                slots.order("copy") + slots.order("rehearse"));
    }

    @Test
    void aRequestFromBeforeTheHandoverSharesItsChange() throws Exception {
        CompletableFuture<String> open = openRequest(old, "wait/count");
        slots.share();
        released.complete(null);
        assertEquals(List.of("1", "2"), List.of(open.join(), slots.get(next, "count", id)));
    }

    @Test
    void aLateRequestDoesNotUndoALogout() throws Exception {
        slots.share();
        CompletableFuture<String> stream = openRequest(old, "flush/wait/note");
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
        assertEquals("stays the release cannot load the class " + Changed.class.getName() + "\n",
                slots.order("copy") + slots.order("rehearse"));
        assertEquals("", slots.get(next, "count", id));
        Files.move(folder.resolve("shared"), folder.resolve("deleted"));
        assertEquals("1", slots.get(old, "count", id));
    }

    @Test
    void aFieldThatCannotBeSerializedIsNamed() throws Exception {
        old.sessionWith(new ArrayList<>(List.of(new Thread())));
        String reason = "stays the class java.lang.Thread cannot be serialized\n";
        assertEquals(reason, slots.order("copy"));
    }

    @Test
    void anAttributeThatOnlyOneReleaseKnowsStaysThereAndCountsInARollback() throws Exception {
        slots.share();
        Missing cart = new Missing();
        next.session(id).setAttribute("cart", cart);
        assertEquals("123", slots.get(next, "count", id) + slots.get(old, "count", id) + slots.get(next, "count", id));
        assertSame(cart, next.session(id).getAttribute("cart"));
        slots.stop(next);
        assertEquals("kept 0\nlost 1\n", slots.order("take"));
        assertNull(old.session(id).getAttribute("cart"));
    }

    @Test
    void onlyNewSessionsOfTestVisitorsStayBehind() throws Exception {
        slots.send(old, "begin", "../none", Visitors.TEST_HEADER).join();
        old.context.getManager().findSession(id).setNew(false);
        slots.send(old, "count", id, Visitors.TEST_HEADER).join();
        old.awaitReport("loaded 0\nlive 2\nexpired 0\nsaves 1\ntests 1\nvisitors 1\nhandover 1\n");
        slots.share();
        assertEquals(1, next.context.getManager().getActiveSessions());
    }
}
