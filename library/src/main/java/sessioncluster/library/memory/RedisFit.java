package sessioncluster.library.memory;

import java.util.ConcurrentModificationException;
import java.util.Optional;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.CopyContext;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.copying.RoundTrip;

/**
 * Tests whether Java's serialization could store a sample of the in-memory sessions in Redis, and estimates the size of
 * all sessions. New visitors will create the same kinds of object, so the result matters even if no session moves.
 */
final class RedisFit {
    private final CopyContext copying;
    private Optional<Obstacle> fault = Optional.empty();
    private long sessions;
    private long bytes;

    RedisFit(CopyContext copying) {
        this.copying = copying;
    }

    /** Tests a session that no request is using. `packing` is the result of serializing that session for a move. */
    void add(StandardSession session, Packing packing) {
        if (obstacleOf(packing, Obstacle.Kind.NO_ROOM).isPresent()) {
            return;
        }
        try {
            RoundTrip.byJava(copying, session.getManager().getContext().getLoader().getClassLoader()).require(Packing.attributesOf(session));
            // A DETACHED obstacle is left out, because it doesn't keep Redis from storing the session intact.
            obstacleOf(packing, Obstacle.Kind.INCOMPLETE).ifPresent(this::note);
        } catch (Obstacle found) {
            note(found);
        } catch (ConcurrentModificationException changedByAnotherThread) {
            return;
        }
        sessions++;
        packing.parts.forEach(part -> bytes += part.bytes.length);
    }

    /** Returns the lines for Inspection's report. `all` includes the sessions outside the sample. */
    String lines(int all) {
        return "tested " + sessions + "\nkilobytes " + (sessions == 0 ? 0 : bytes * all / sessions / 1024) + "\n"
                + fault.map(found -> "unfit " + found.getMessage() + "\n" + (found.mayBeHarmless ? "doubtful 1\n" : "")).orElse("");
    }

    private void note(Obstacle found) {
        fault = fault.filter(known -> !known.mayBeHarmless).or(() -> Optional.of(found));
    }

    private static Optional<Obstacle> obstacleOf(Packing packing, Obstacle.Kind kind) {
        return packing.obstacles.values().stream().filter(each -> each.kind == kind).findFirst();
    }
}
