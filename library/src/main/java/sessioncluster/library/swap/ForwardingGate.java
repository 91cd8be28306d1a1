package sessioncluster.library.swap;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Stops the server's other JVM from forwarding requests to this JVM during a shutdown. Tomcat resets the connections
 * that arrive just as its port closes, and those visitors would get status 502.
 *
 * <p>The other JVM asks for admission before it forwards each request. If the gate is closed, the other JVM keeps the
 * request until this JVM has restarted.
 */
public final class ForwardingGate {
    // How long an admitted request may take to arrive. It usually takes a few milliseconds.
    private static final Duration ARRIVAL_TIME = Duration.ofSeconds(1);
    private long lastArrivalNanos = System.nanoTime();
    private boolean isClosed;

    /** Returns whether the other JVM may forward a request now. */
    synchronized boolean admit() {
        if (!isClosed) {
            lastArrivalNanos = System.nanoTime() + ARRIVAL_TIME.toNanos();
        }
        return !isClosed;
    }

    /** Admits no more requests, and gives the admitted requests time to arrive. Call this before the port closes. */
    public void close() throws InterruptedException {
        long nanosLeft;
        synchronized (this) {
            isClosed = true;
            nanosLeft = lastArrivalNanos - System.nanoTime();
        }
        TimeUnit.NANOSECONDS.sleep(nanosLeft);
    }
}
