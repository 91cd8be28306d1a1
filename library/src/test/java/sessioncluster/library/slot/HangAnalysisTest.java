package sessioncluster.library.slot;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.Selector;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import sessioncluster.library.hooks.App;
import sessioncluster.library.support.Tasks;

class HangAnalysisTest {

    private final HangAnalysis threads = new HangAnalysis();
    private final CountDownLatch end = new CountDownLatch(1);

    @AfterEach
    void endRequests() {
        end.countDown();
    }

    @Test
    void requestsAreStuckUnlessAnyThreadWaitsForAnotherServer() throws Exception {
        request(end::await);
        App.await(() -> threads.look().contains("stuck 3\n"));
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                Socket database = new Socket(server.getInetAddress(), server.getLocalPort())) {
            Thread worker = new Thread(() -> Tasks.attempt("read", () -> database.getInputStream().read()));
            worker.start();
            App.await(() -> Arrays.toString(worker.getStackTrace()).contains("SocketInputStream.read"));
            assertNeverStuck();
        }
    }

    @Test
    void requestThatAwaitsAnAsynchronousClientIsNotStuck() throws Exception {
        CompletableFuture<String> reply = new CompletableFuture<>();
        request(reply::get);
        assertNeverStuck();
        reply.complete("");
    }

    @Test
    void requestThatWaitsForAJobInTheJdksHttpClientIsNotStuck() throws Exception {
        request(end::await);
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            HttpRequest call = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.getLocalPort())).build();
            Thread job = job(() -> HttpClient.newHttpClient().send(call, HttpResponse.BodyHandlers.discarding()));
            try (Socket unanswered = server.accept()) {
                App.await(() -> unanswered.getInputStream().available() > 0 && job.getState() == Thread.State.WAITING);
                assertNeverStuck();
            } finally {
                job.interrupt();
                job.join();
            }
        }
    }

    @Test
    void requestThatWaitsForTheLockOfAJobInASystemCallIsNotStuck() throws Exception {
        ReentrantLock lock = new ReentrantLock();
        try (Selector client = Selector.open()) {
            job(() -> {
                lock.lock();
                try {
                    client.select();
                } finally {
                    lock.unlock();
                }
            });
            App.await(lock::isLocked);
            request(lock::lock);
            App.await(lock::hasQueuedThreads);
            assertNeverStuck();
        }
    }

    @Test
    void threadThatAwaitsTheEndOfAReactiveServerHidesNoHang() throws Exception {
        CompletableFuture<String> shutdown = new CompletableFuture<>();
        Thread waiting = job(() -> NettyWebServer.Waiting.run(shutdown));
        try {
            App.await(() -> waiting.getState() == Thread.State.WAITING);
            request(end::await);
            App.await(() -> threads.look().contains("stuck 3\n"));
        } finally {
            shutdown.complete("");
        }
    }

    @Test
    void requestThatComputesIsNotStuck() throws Exception {
        request(() -> {
            while (end.getCount() > 0) {
                Thread.yield();
            }
        });
        assertNeverStuck();
    }

    @Test
    void appThatIsStillStartingOnlyShowsThatItRuns(@TempDir Path folder) throws Exception {
        Path answer = folder.resolve("threads");
        ThreadReport report = new ThreadReport();
        report.start(Files.createFile(folder.resolve("suspect")), answer);
        App.await(() -> Files.readString(answer).matches("looks [1-9]\\d*\n"));
        report.isReady = true;
        App.await(() -> Files.readString(answer).contains("stuck "));
    }

    private void assertNeverStuck() {
        for (int look = 0; look < 20; look++) {
            assertTrue(threads.look().contains("deadlocked 0\nstuck 0\n"));
        }
    }

    private static Thread job(Tasks.Task work) {
        Thread thread = new Thread(() -> Tasks.attempt("work", work));
        thread.start();
        return thread;
    }

    private static void request(Tasks.Task work) throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        new Thread(() -> CoyoteAdapter.service(() -> {
            begun.countDown();
            work.run();
        })).start();
        begun.await();
    }
}

/** Has the frame of the thread that keeps a reactive app alive. */
final class NettyWebServer {

    static final class Waiting {

        static void run(CompletableFuture<String> shutdown) {
            shutdown.join();
        }
    }
}
