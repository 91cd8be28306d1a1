package sessioncluster.library.requests;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import javax.servlet.AsyncContext;
import javax.servlet.ServletResponse;
import javax.servlet.http.HttpServletRequest;
import javax.servlet.http.HttpServletResponse;
import org.apache.catalina.core.StandardContext;
import org.apache.catalina.core.StandardThreadExecutor;
import org.apache.coyote.ProtocolHandler;
import org.apache.tomcat.util.threads.ThreadPoolExecutor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sessioncluster.library.handover.TwoSlots;
import sessioncluster.library.hooks.App;
import sessioncluster.library.slot.CoyoteAdapter;
import sessioncluster.library.slot.HangAnalysis;

/** The old JVM has an open request of a session, so the next one forwards that session's streams and long polls. */
class ForwardedStreamsTest {

    private static final int THREADS = 2;
    private static final String EVENTS = "events";
    private static final String LINES = "lines";
    private static final String POLL = "poll";
    private static final List<String> KINDS = List.of(EVENTS, LINES, POLL);
    private static final String LAST_CHUNK = "\r\n0\r\n\r\n";

    @TempDir
    Path folder;

    // The requests that the app has left open.
    private final List<AsyncContext> open = new CopyOnWriteArrayList<>();
    private final List<Socket> visitors = new ArrayList<>();
    private TwoSlots slots;
    private ThreadPoolExecutor pool;
    private String id;

    @BeforeEach
    void start() throws Exception {
        slots = new TwoSlots(folder, this::serve);
        // Otherwise each test would wait for the app's open requests when it stops.
        ((StandardContext) slots.old.context).setUnloadDelay(0);
        id = slots.old.sessionWith("cart").getId();
        pool = (ThreadPoolExecutor) protocol().getExecutor();
        pool.setCorePoolSize(1);
        pool.setMaximumPoolSize(THREADS);
        visit(slots.old, List.of(EVENTS));
        open.clear();
        assertEquals("", slots.share());
    }

    @AfterEach
    void stop() throws Exception {
        leave();
        slots.close();
    }

    @Test
    void openResponsesLeaveTheAppItsThreads() throws Exception {
        List<Socket> forwarded = visit(slots.next, KINDS);
        forwarded.addAll(visit(slots.next, KINDS));
        assertEquals("start page", slots.get(slots.next, "", "none"));
        for (AsyncContext each : open) {
            assertTrue(write(each.getResponse(), "the end"));
            each.complete();
        }
        for (Socket each : forwarded) {
            assertTrue(readAll(each).endsWith("the end" + LAST_CHUNK));
        }
        App.await(() -> pool.getMaximumPoolSize() == THREADS && pool.getPoolSize() <= THREADS);
        assertEquals(1, pool.getCorePoolSize());
    }

    @Test
    void aSharedExecutorGrowsToo() throws Exception {
        StandardThreadExecutor shared = new StandardThreadExecutor();
        shared.setName("shared");
        shared.setMinSpareThreads(1);
        shared.setMaxThreads(THREADS);
        slots.next.tomcat.getService().addExecutor(shared);
        protocol().setExecutor(shared);
        pool.shutdown();
        visit(slots.next, KINDS);
        assertEquals("start page", slots.get(slots.next, "", "none"));
    }

    @Test
    void theAppNoticesThatTheVisitorOfABusyStreamHasLeft() throws Exception {
        visit(slots.next, List.of(EVENTS));
        ServletResponse stream = open.get(0).getResponse();
        leave();
        App.await(() -> !write(stream, "heartbeat"));
    }

    @Test
    void aSilentResponseLastsAsLongAsItsVisitorWaits() throws Exception {
        Socket patient = visit(slots.next, List.of(POLL)).get(0);
        for (Socket each : visit(slots.next, KINDS)) {
            each.close();
        }
        App.await(() -> pool.getActiveCount() == 1);
        for (AsyncContext abandoned : open.subList(1, open.size())) {
            ServletResponse response = abandoned.getResponse();
            App.await(() -> !write(response, "late"));
        }
        assertTrue(write(open.get(0).getResponse(), "late"));
        open.get(0).complete();
        assertTrue(readAll(patient).endsWith("late" + LAST_CHUNK));
    }

    @Test
    void aJvmStopsWithoutWaitingForWhatItForwards() throws Exception {
        List<Socket> forwarded = visit(slots.next, KINDS);
        slots.stop(slots.next);
        assertTrue(pool.isTerminated());
        for (Socket each : forwarded) {
            assertFalse(readAll(each).endsWith(LAST_CHUNK));
        }
    }

    @Test
    void forwardedRequestsHideNoHang() throws Exception {
        visit(slots.next, List.of(POLL));
        HangAnalysis threads = new HangAnalysis();
        CountDownLatch end = new CountDownLatch(1);
        new Thread(() -> CoyoteAdapter.service(end::await)).start();
        try {
            App.await(() -> threads.look().contains("stuck 3\n"));
        } finally {
            end.countDown();
        }
    }

    private void serve(HttpServletRequest request, HttpServletResponse response) throws IOException {
        String kind = request.getRequestURI().substring(1);
        if (!KINDS.contains(kind)) {
            response.getWriter().print("start page");
            return;
        }
        AsyncContext async = request.startAsync();
        async.setTimeout(0);
        if (!kind.equals(POLL)) {
            response.setContentType(kind.equals(EVENTS) ? EventStreams.EVENTS : "application/x-ndjson");
            response.flushBuffer();
        }
        open.add(async);
    }

    /** Sends all requests at once, and returns their connections when the app has them. */
    private List<Socket> visit(App app, List<String> kinds) throws Exception {
        int expected = open.size() + kinds.size();
        List<Socket> connections = new ArrayList<>();
        for (String kind : kinds) {
            Socket socket = new Socket("127.0.0.1", app.tomcat.getConnector().getLocalPort());
            visitors.add(socket);
            connections.add(socket);
            socket.setSoTimeout(30_000);
            String request = "GET /" + kind + " HTTP/1.1\r\nHost: shop\r\nCookie: JSESSIONID=" + id + "\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(ISO_8859_1));
        }
        App.await(() -> open.size() == expected);
        return connections;
    }

    private void leave() throws IOException {
        for (Socket each : visitors) {
            each.close();
        }
    }

    private ProtocolHandler protocol() {
        return slots.next.tomcat.getConnector().getProtocolHandler();
    }

    /** Returns false if the app notices that the connection is closed. */
    private static boolean write(ServletResponse response, String text) {
        try {
            response.getOutputStream().print(text);
            response.flushBuffer();
            return true;
        } catch (IOException closed) {
            return false;
        }
    }

    /** Reads until the response is complete, or the connection is closed. */
    private static String readAll(Socket socket) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf(LAST_CHUNK) < 0) {
            int next = socket.getInputStream().read();
            if (next < 0) {
                break;
            }
            text.append((char) next);
        }
        return text.toString();
    }
}
