package sessioncluster.library.memory;

import java.util.ConcurrentModificationException;
import java.util.Optional;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.CopyContext;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.copying.RoundTrip;
import sessioncluster.library.support.Tasks;

/**
 * Tests whether Java's serialization could store a sample of the in-memory sessions in Redis. New visitors will create
 * the same kinds of object, so the result matters even if no session moves.
 */
final class RedisFit {
    // A test holds the session's bytes in a growing buffer, and a deserialized copy.
    private static final int FREE_BYTES_PER_BYTE = 8;

    private final CopyContext copying;
    private Optional<Obstacle> fault = Optional.empty();
    private long tested;

    RedisFit(CopyContext copying) {
        this.copying = copying;
    }

    /**
     * Tests a session that no request is using, if the sample isn't complete yet. `packing` is the result of
     * checking that session for a move.
     */
    void add(StandardSession session, Packing packing, boolean hasTime) {
        boolean isWanted = tested == 0 || (hasTime && tested < Inspection.SAMPLE);
        if (isWanted && obstacleOf(packing, Obstacle.Kind.NO_ROOM).isEmpty()
                && Tasks.attemptSilently(() -> copying.heap.require(packing.size() * FREE_BYTES_PER_BYTE))) {
            test(session);
        }
        // A DETACHED obstacle is left out, because it doesn't keep Redis from storing the session intact.
        obstacleOf(packing, Obstacle.Kind.INCOMPLETE).filter(found -> fault.isEmpty() || !found.mayBeHarmless).ifPresent(this::note);
    }

    private void test(StandardSession session) {
        try {
            RoundTrip.byJava(copying, session.getManager().getContext().getLoader().getClassLoader()).require(Packing.attributesOf(session));
        } catch (Obstacle found) {
            note(found);
        } catch (ConcurrentModificationException changedByAnotherThread) {
            return;
        }
        tested++;
    }

    /** Returns the lines for Inspection's report. */
    String lines() {
        return "tested " + tested + "\n"
                + fault.map(found -> "unfit " + found.getMessage() + "\n" + (found.mayBeHarmless ? "doubtful 1\n" : "")).orElse("");
    }

    private void note(Obstacle found) {
        fault = fault.filter(known -> !known.mayBeHarmless).or(() -> Optional.of(found));
    }

    private static Optional<Obstacle> obstacleOf(Packing packing, Obstacle.Kind kind) {
        return packing.obstacles.values().stream().filter(each -> each.kind == kind).findFirst();
    }
}
