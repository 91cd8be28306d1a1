package sessioncluster.library.swap;

import org.springframework.core.NestedExceptionUtils;
import sessioncluster.library.copying.Obstacle;

/** The outcome of a control request, or of an attempt to move a session. Decisions depend only on its kind. */
final class Answer {

    /** Don't rename the constants, because the JVMs send their names to each other and to the kit. */
    enum Kind { DONE, NO, BUSY, OBSTACLE, CLASS_OBSTACLE, REDIS_FAILURE, UNANSWERED }

    static final String KIND_HEADER = "Session-Cluster-Answer";
    static final Answer DONE = new Answer(Kind.DONE, "done");
    static final Answer NO = new Answer(Kind.NO, "no");
    static final Answer BUSY = new Answer(Kind.BUSY, "busy");
    static final Answer UNANSWERED = new Answer(Kind.UNANSWERED, "the slot that uses Redis does not answer. Deploy again when it does");
    static final Answer IN_DOUBT = new Answer(Kind.REDIS_FAILURE, "Redis has just failed. Deploy again");
    static final Answer WITHDRAWN = obstacle("another run has cancelled the move");

    final Kind kind;
    final String text;
    // The session, in the answer to EXPORT.
    final byte[] body;

    Answer(Kind kind, String text, byte... body) {
        this.kind = kind;
        this.text = text;
        this.body = body;
    }

    static Answer obstacle(String reason) {
        return new Answer(Kind.OBSTACLE, reason);
    }

    static Answer obstacle(Obstacle obstacle) {
        return new Answer(obstacle.isAboutClass() ? Kind.CLASS_OBSTACLE : Kind.OBSTACLE, obstacle.getMessage());
    }

    /** Describes a Redis failure without the exception's message, which may contain a session ID. */
    static Answer redisFailure(RuntimeException failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        if (cause instanceof RedisTransfers.FullException || String.valueOf(cause.getMessage()).startsWith("OOM ")) {
            return new Answer(Kind.REDIS_FAILURE, "Redis is full. Raise redis_memory_percent, and deploy again");
        }
        return new Answer(Kind.REDIS_FAILURE, "Redis has failed with " + cause.getClass().getSimpleName() + ". Deploy again when it works");
    }

    /** Returns the lines of a report to the kit: the text after `key`, and the code. */
    String asLines(String key) {
        return isDone() ? "" : key + " " + text + "\ncode " + kind + "\n";
    }

    boolean isDone() {
        return kind == Kind.DONE;
    }

    /** Returns whether Redis or the other slot has failed. After a failure, the request's outcome is unknown. */
    boolean isFailure() {
        return kind == Kind.REDIS_FAILURE || kind == Kind.UNANSWERED;
    }
}
