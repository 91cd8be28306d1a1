package sessioncluster.library;

import java.util.Optional;
import org.apache.catalina.session.StandardSession;

/** The part of an inspection that tells whether the app would work with its sessions in Redis. */
final class RedisFit {
    private final AppCode code;
    private Optional<Obstacle> obstacle = Optional.empty();
    private long sessions;
    private long bytes;

    RedisFit(AppCode code) {
        this.code = code;
    }

    /**
     * Adds the session's serialized size to the total, and checks that Redis could store the session intact. No request
     * may be using the session, and `packing` (the serialized session) must have found no Obstacle.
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
     * Returns the result lines "kilobytes N", extrapolated to `all` sessions, and "unfit REASON" if a session can't
     * move into Redis. `ofAnyMove` is a reason why a session can't leave this JVM at all, and takes precedence.
     */
    String lines(int all, Optional<Obstacle> ofAnyMove) {
        return "kilobytes " + (sessions == 0 ? 0 : bytes * all / sessions / 1024) + "\n"
                + ofAnyMove.or(() -> obstacle).map(found -> "unfit " + found.getMessage() + "\n").orElse("");
    }
}
