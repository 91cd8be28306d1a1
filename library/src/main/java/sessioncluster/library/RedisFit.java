package sessioncluster.library;

import java.util.Optional;
import org.apache.catalina.session.StandardSession;

/**
 * Checks whether a sample of the in-memory sessions could be stored in Redis, and estimates the size of all sessions.
 * The class Inspection runs this check before the sessions move into Redis.
 */
final class RedisFit {
    private final AppCode code;
    private Optional<Obstacle> obstacle = Optional.empty();
    private long sessions;
    private long bytes;

    RedisFit(AppCode code) {
        this.code = code;
    }

    /**
     * Adds the session's serialized size to the total, and checks that Redis could store the session intact.
     *
     * <p>`packing` is the result of serializing the session. The caller must ensure that this serialization has
     * succeeded, and that no request is using the session.
     */
    void add(StandardSession session, Packing packing) {
        sessions++;
        packing.parts.forEach(part -> bytes += part.bytes.length);
        try {
            RoundTrip.byJava(code, session.getManager().getContext().getLoader().getClassLoader()).require(Packing.attributesOf(session));
        } catch (Obstacle found) {
            obstacle = Optional.of(found);
        }
    }

    /**
     * Returns one or two lines for Inspection's report. The line "kilobytes N" estimates the total size of the
     * sessions. The line "unfit REASON" is added if a session can't move into Redis.
     *
     * @param all the number of sessions in this JVM, including the sessions outside the sample
     * @param ofAnyMove a problem that the caller has already found, such as an attribute that isn't serializable. If
     *     present, this problem becomes the REASON.
     */
    String lines(int all, Optional<Obstacle> ofAnyMove) {
        return "kilobytes " + (sessions == 0 ? 0 : bytes * all / sessions / 1024) + "\n"
                + ofAnyMove.or(() -> obstacle).map(found -> "unfit " + found.getMessage() + "\n").orElse("");
    }
}
