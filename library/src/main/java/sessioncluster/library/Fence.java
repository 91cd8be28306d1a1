package sessioncluster.library;

import sessioncluster.library.MoveReceiver.Question;

/**
 * Keeps the giver's changes of Redis in the order in which it has asked for them. A question that has timed out may still
 * be on its way: a late SAVE would undo a logout, and a late DELETE would end a session that has moved since.
 */
final class Fence {

    // Its value, a fencing token, grows with each question.
    static final String HEADER = "Session-Cluster-Sequence";

    private long latest = Long.MIN_VALUE;
    // Version 0.4.0 sends no token. After a DELETE, it sends no further SAVE in the same round.
    private volatile boolean hasRoundEnded;

    /** On Linux, this clock counts from the boot, so the tokens also grow across a restart of the giver. */
    static String nextToken() {
        return Long.toString(System.nanoTime());
    }

    void beginRound() {
        hasRoundEnded = false;
    }

    /** Returns false, without running the change, if a later question has overtaken this one. */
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
