package sessioncluster.probe;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.springframework.context.ApplicationContext;
import org.springframework.core.Ordered;

/**
 * Records how requests with an X-Probe-Tag header use the session. To provoke a race, the filter pauses a request whose
 * tag starts with "held" after that request has loaded the session.
 */
class Watcher implements Filter, Ordered {

    // The maximum length of the pause. The test (races.py) pauses one request, sends a second request with the same
    // session, and ends the pause when the second request has finished. If the app locks each session, the second
    // request waits for the paused request. Without this timeout, the two requests would deadlock.
    private static final int HOLD_SECONDS = 5;

    private final ApplicationContext context;
    private final List<String> uses = new CopyOnWriteArrayList<>();
    private final ReadWriteLock requests = new ReentrantReadWriteLock();
    private volatile CompletableFuture<Void> held = CompletableFuture.completedFuture(null);

    Watcher(ApplicationContext context) {
        this.context = context;
    }

    /** Places this filter right after Spring Session's filter. */
    @Override
    public int getOrder() {
        return Integer.MIN_VALUE + 51;
    }

    @Override
    public void doFilter(ServletRequest given, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        var request = (HttpServletRequest) given;
        String tag = request.getHeader("X-Probe-Tag");
        if (tag == null) {
            chain.doFilter(request, response);
            return;
        }
        var watched = new WatchedRequest(request, tag.startsWith("held") ? this::hold : () -> { });
        requests.readLock().lock();
        try {
            chain.doFilter(watched, response);
        } finally {
            uses.addAll(watched.uses(tag, new Store(context)));
            requests.readLock().unlock();
        }
    }

    private void hold() {
        held = new CompletableFuture<Void>().completeOnTimeout(null, HOLD_SECONDS, TimeUnit.SECONDS);
        held.join();
    }

    List<String> holds() {
        return held.isDone() ? List.of() : List.of("held");
    }

    List<String> release() {
        return held.complete(null) ? List.of("released") : List.of();
    }

    /**
     * Returns the recorded uses of the session. The test may receive a response before `doFilter` has recorded how that
     * request used the session. This method therefore first waits for the open requests to end.
     */
    List<String> uses() throws InterruptedException {
        if (requests.writeLock().tryLock(HOLD_SECONDS, TimeUnit.SECONDS)) {
            requests.writeLock().unlock();
        }
        return uses;
    }
}
