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
    // Detects a late SAVE from kit version 0.4.0, which sends no fencing token.
    //
    // When a SAVE times out, that version sends DELETE, then PING, and only then a new SAVE. So a SAVE that arrives
    // between the DELETE and the PING is the old request. This flag is true during that interval.
    private volatile boolean hasRoundEnded;

    /** Returns a new token. On Linux, nanoTime counts from the boot, so tokens keep growing across a JVM restart. */
    static String nextToken() {
        return Long.toString(System.nanoTime());
    }

    void beginRound() {
        hasRoundEnded = false;
    }

    /** Runs the change and returns true, unless a newer request has already been processed. */
    synchronized boolean runInOrder(Question question, String token, Runnable change) {
        if (token == null ? question == Question.SAVE && hasRoundEnded : Long.parseLong(token) <= latest) {
            return false;
        }
        if (token != null) {
            latest = Long.parseLong(token);
        }
        hasRoundEnded = question == Question.DELETE;
        change.run();
        return true;
    }
}
