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

    /** Measures and checks a session for Redis. The session must be idle, and `packing` must have no obstacle. */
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
     * Returns the result lines that library/README.md describes. `ofAnyMove` is an obstacle to leaving this JVM at all,
     * which also rules out Redis.
     */
    String lines(int all, Optional<Obstacle> ofAnyMove) {
        return "kilobytes " + (sessions == 0 ? 0 : bytes * all / sessions / 1024) + "\n"
                + ofAnyMove.or(() -> obstacle).map(found -> "unfit " + found.getMessage() + "\n").orElse("");
    }
}
