package kit.sample;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Random;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.springframework.stereotype.Component;

/**
 * Gives the sample app the fault in the variable FAULT, which only visitors from nginx meet.
 * After a request for /fault/NAME, all others hang in that way.
 */
@Component
public class Faulty implements Filter {
    private final AtomicLong firstVisit = new AtomicLong();
    private final Random random = new Random(1);
    private final Semaphore queue = new Semaphore(1, true);
    private final Phaser bothLocked = new Phaser(2);
    private final Object[] locks = {new Object(), new Object()};
    private final AtomicLong requests = new AtomicLong();
    private volatile String hang = "none";
    private volatile ServerSocket database;

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        HttpServletRequest http = (HttpServletRequest) request;
        if (http.getRequestURI().startsWith("/fault/")) {
            changeHang(http.getRequestURI().substring("/fault/".length()));
            return;
        }
        hang();
        String fault = System.getenv("FAULT");
        boolean isFromNginx = String.valueOf(http.getHeader("X-Request-ID")).matches("[0-9a-f]{32}");
        if (fault.equals("crash") && isFromNginx) {
            long now = System.currentTimeMillis();
            firstVisit.compareAndSet(0, now);
            if (now - firstVisit.get() > 30_000) {
                crashInTheMiddleOf(response);
            }
        }
        if (fault.equals("page") && http.getRequestURI().equals("/compose")
                || fault.equals("share") && isFromNginx && random.nextInt(20) == 0) {
            throw new IllegalStateException("the release is faulty");
        }
        chain.doFilter(request, response);
    }

    private void changeHang(String name) throws IOException {
        try (ServerSocket earlier = database) {
            database = new ServerSocket(0, 200, InetAddress.getLoopbackAddress());
            hang = name;
        }
    }

    private void hang() throws IOException {
        switch (hang) {
            case "stuck" -> new Semaphore(0).acquireUninterruptibly();
            case "deadlocked" -> {
                int first = (int) (requests.getAndIncrement() % 2);
                synchronized (locks[first]) {
                    bothLocked.arriveAndAwaitAdvance();
                    synchronized (locks[1 - first]) {
                        requests.set(0);
                    }
                }
            }
            case "database" -> {
                try (Socket connection = new Socket(database.getInetAddress(), database.getLocalPort())) {
                    connection.getInputStream().read();
                }
            }
            case "queue" -> {
                queue.acquireUninterruptibly();
                LockSupport.parkNanos(hang.equals("queue") ? 3_000_000_000L : 0);
                queue.release();
            }
            default -> { }
        }
    }

    private static void crashInTheMiddleOf(ServletResponse response) throws IOException {
        response.getWriter().print("The first half");
        response.flushBuffer();
        Runtime.getRuntime().halt(3);
    }
}
