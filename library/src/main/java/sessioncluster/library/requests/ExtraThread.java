package sessioncluster.library.requests;

import java.util.concurrent.Executor;
import org.apache.catalina.connector.Request;
import org.apache.catalina.core.StandardThreadExecutor;
import org.apache.tomcat.util.threads.ThreadPoolExecutor;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Types;

/**
 * Raises the limit of Tomcat's thread pool by one while a request is forwarded to another JVM. A forwarded stream or
 * long poll blocks a thread for its whole duration. Without the higher limit, a few hundred such requests would leave
 * no thread for the app. Each extra thread uses memory for its stack.
 *
 * <p>Forwarding in Tomcat's asynchronous mode would block no thread, but has two problems. First, Tomcat would notify
 * the app's request listeners when a forwarded request ends, although they never saw it begin. Second, Tomcat could
 * reuse the response object while another thread still writes to it.
 */
public final class ExtraThread {

    public interface Work<T, E extends Exception> {
        T run() throws E;
    }

    // The enlarged pool; null if no pool has been enlarged.
    private ThreadPoolExecutor pool;

    private ExtraThread() {
    }

    public static <T, E extends Exception> T during(Request request, Work<T, E> work) throws E {
        ExtraThread extra = new ExtraThread();
        Executor executor = request.getConnector().getProtocolHandler().getExecutor();
        Tasks.attempt("enlarge Tomcat's thread pool",
            () -> extra.addTo(executor instanceof StandardThreadExecutor ? Types.field(executor, "executor") : executor));
        try {
            return work.run();
        } finally {
            extra.remove();
        }
    }

    private void remove() {
        if (pool != null) {
            synchronized (ExtraThread.class) {
                pool.setMaximumPoolSize(pool.getMaximumPoolSize() - 1);
            }
        }
    }

    private void addTo(Object executor) {
        // Enlarge only Tomcat's standard pool. Skip virtual threads, which have no limit, and custom executors.
        if (!(executor instanceof ThreadPoolExecutor)) {
            return;
        }
        pool = (ThreadPoolExecutor) executor;
        synchronized (ExtraThread.class) {
            pool.setMaximumPoolSize(pool.getMaximumPoolSize() + 1);
            if (!pool.getQueue().isEmpty()) {
                startThreadsForQueuedRequests();
            }
        }
    }

    /**
     * Raises the core size briefly, which starts threads for queued requests. A higher maximum alone only helps
     * requests that arrive later.
     */
    private void startThreadsForQueuedRequests() {
        int coreSize = pool.getCorePoolSize();
        try {
            pool.setCorePoolSize(pool.getMaximumPoolSize());
        } finally {
            pool.setCorePoolSize(coreSize);
        }
    }
}
