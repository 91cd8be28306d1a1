package sessioncluster.library.swap;

/**
 * Rejects changes to Redis that arrive out of order.
 *
 * <p>During a swap, the JVM with in-memory sessions sends requests such as SAVE (store a session in Redis) and DELETE
 * (undo a SAVE). The JVM that uses Redis executes the requests through this class.
 *
 * <p>A request can still arrive after its sender has timed out. A late SAVE could restore a session after a logout. A
 * late DELETE could remove a session that a newer SAVE has stored.
 */
final class Fence {

    // The header with the fencing token, a number that grows with each request.
    static final String HEADER = "Session-Cluster-Sequence";

    private long latest = Long.MIN_VALUE;

    /** Returns a new token. On Linux, nanoTime counts from the boot, so tokens keep growing across a JVM restart. */
    static String nextToken() {
        return Long.toString(System.nanoTime());
    }

    /** Runs the change and returns true, unless a newer request has already been processed. */
    synchronized boolean runInOrder(long token, Runnable change) {
        if (token <= latest) {
            return false;
        }
        latest = token;
        change.run();
        return true;
    }
}
