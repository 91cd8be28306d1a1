package sessioncluster.loader;

/**
 * Resumes the loop of Tomcat's acceptor or poller after an OutOfMemoryError. While one request fills the heap, the error
 * often hits these threads too. They keep their state in their Runnable, so only the connection at hand is lost.
 */
final class LoopResumer implements Thread.UncaughtExceptionHandler {

    private static final int MOST_FAILURES_IN_A_ROW = 20;
    // A loop that has run for this long has recovered.
    private static final long RECOVERY_NANOS = 60_000_000_000L;

    /** Runs in the failed thread, which stays alive until this method returns. */
    @Override
    public void uncaughtException(Thread thread, Throwable first) {
        Throwable failure = first;
        for (int failures = 0; failure instanceof OutOfMemoryError && failures < MOST_FAILURES_IN_A_ROW; failures++) {
            long began = System.nanoTime();
            try {
                thread.run();
                return;
            } catch (RuntimeException | Error next) {
                failure = next;
            }
            if (System.nanoTime() - began > RECOVERY_NANOS) {
                failures = 0;
            }
        }
        thread.getThreadGroup().uncaughtException(thread, failure);
    }
}
