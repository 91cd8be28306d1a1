package sessioncluster.library;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.catalina.Session;
import org.apache.catalina.session.StandardManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SessionCountsTest {

    private static final int SESSIONS = 20;

    private final AtomicInteger trials = new AtomicInteger();
    private final List<Object> cart = new ArrayList<>();
    private App app;
    private SessionCounts counts;
    private Session withCart;

    @BeforeEach
    void tryEachSessionOnce(@TempDir Path folder) throws Exception {
        app = new App(folder);
        app.tomcat.start();
        StandardManager manager = (StandardManager) app.context.getManager();
        counts = new SessionCounts(manager, new Visitors(), 0, true);
        for (int made = 0; made < SESSIONS; made++) {
            withCart = manager.createSession(null);
            withCart.setCreationTime(System.currentTimeMillis() - 1000);
            withCart.getSession().setAttribute("counted", new Counted(trials));
        }
        withCart.getSession().setAttribute("cart", cart);
        inspect(SESSIONS);
    }

    @AfterEach
    void stop() throws Exception {
        app.close();
    }

    @Test
    void idleSessionsAreTriedOneAtATime() {
        trials.set(0);
        inspect(3);
        assertEquals(3, trials.get());
    }

    @Test
    void changeInARequestIsFoundAtOnce() {
        withCart.access();
        cart.add(new Object());
        inspect(2);
        assertTrue(counts.lines().orElseThrow().contains("unsaveable 1\n"));
    }

    @Test
    void changeOutsideARequestIsFoundInItsTurn() {
        cart.add(new Object());
        inspect(SESSIONS);
        assertTrue(counts.lines().orElseThrow().contains("unsaveable 1\n"));
    }

    private void inspect(int times) {
        for (int time = 0; time < times; time++) {
            counts.inspect();
        }
    }

    private static final class Counted implements Serializable {
        private static final long serialVersionUID = 1;

        private final transient AtomicInteger trials;

        Counted(AtomicInteger trials) {
            this.trials = trials;
        }

        private void writeObject(ObjectOutputStream stream) {
            trials.incrementAndGet();
        }
    }
}
