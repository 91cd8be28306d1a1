package sessioncluster.loader;

/** Runs an action in its own thread unless it is cancelled in time. Once created, it needs no memory. */
final class Countdown implements Runnable {

    private final long millis;
    private final Runnable action;
    private long startedAt;
    private boolean isRunning;

    Countdown(long millis, Runnable action) {
        this.millis = millis;
        this.action = action;
    }

    /** Does nothing if the countdown is already running. */
    synchronized void begin() {
        if (!isRunning) {
            isRunning = true;
            startedAt = System.nanoTime();
            notifyAll();
        }
    }

    synchronized void cancel() {
        isRunning = false;
    }

    @Override
    public synchronized void run() {
        while (true) {
            long left = millis - (System.nanoTime() - startedAt) / 1_000_000;
            if (isRunning && left <= 0) {
                action.run();
                return;
            }
            try {
                wait(isRunning ? left : 0);
            } catch (InterruptedException ignored) {
                // Only `cancel` ends the countdown.
            }
        }
    }
}
