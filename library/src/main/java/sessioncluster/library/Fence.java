package sessioncluster.library;

import sessioncluster.library.MoveReceiver.Question;

/**
 * Rejects changes to Redis that arrive out of order from the JVM with in-memory sessions. A request that has timed out
 * may still arrive. A late SAVE would undo a logout, and a late DELETE would end a session that has moved into Redis
 * since.
 */
final class Fence {

    // The header with the fencing token, a number that grows with each request.
    static final String HEADER = "Session-Cluster-Sequence";

    private long latest = Long.MIN_VALUE;
    // Whether the last change since the last PING was a DELETE. Kit version 0.4.0 sends no token, but it sends no SAVE
    // between a DELETE and the next PING, so such a SAVE must be late.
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
