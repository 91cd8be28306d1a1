package sessioncluster.library.jobs;

import sessioncluster.library.support.Turns;

/**
 * A job's turn, which the two JVMs get in alternation. A JVM that waits holds a second turn, the queue, which each run
 * must pass. Otherwise a job that runs without pauses in one JVM would never run in the other.
 */
final class JobTurn {

    private final Turns turns;
    private final String name;
    private final String queue;
    private boolean isWaiting;

    JobTurn(Turns turns, String name) {
        this.turns = turns;
        this.name = name;
        queue = "queue " + name;
    }

    /** Takes the turn. After a failure, call this method again, or call `stopWaiting`. */
    synchronized boolean tryToBegin() {
        isWaiting = isWaiting || turns.tryToBegin(queue);
        if (isWaiting && turns.tryToBegin(name)) {
            stopWaiting();
            return true;
        }
        return false;
    }

    synchronized void stopWaiting() {
        if (isWaiting) {
            turns.end(queue);
            isWaiting = false;
        }
    }

    void endAfter(Runnable work) {
        try {
            work.run();
        } finally {
            turns.end(name);
        }
    }

    /** Keeps the turn, which this JVM has, beyond the end of the job's call. Returns the action that ends it. */
    Runnable extend() {
        return turns.tryToBegin(name) ? () -> turns.end(name) : () -> { };
    }
}
