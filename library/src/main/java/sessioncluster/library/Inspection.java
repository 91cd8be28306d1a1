package sessioncluster.library;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.session.StandardSession;

/** Serializes a sample of the sessions, to estimate how many would be lost or altered by a move to another JVM. */
final class Inspection {

    static final Duration LONGEST = Duration.ofSeconds(2);
    // The delay before retrying a session that has an open request.
    static final Duration PAUSE = Duration.ofMillis(10);
    static final int SAMPLE = 200;

    private final Slot slot;
    private final AppState appState;
    private final long deadline = System.nanoTime() + LONGEST.toNanos();
    private final Set<Session> unsaveable = new HashSet<>();
    private final Set<Session> unchecked = new HashSet<>();
    private final SharedObjects shared = new SharedObjects();
    private Optional<Obstacle> obstacle = Optional.empty();
    // The additional checks for Redis; null unless the site is about to store its sessions in Redis.
    private final RedisFit redis;

    Inspection(Slot slot, boolean isForRedis) {
        this.slot = slot;
        appState = AppState.of(slot);
        redis = isForRedis ? new RedisFit(slot) : null;
    }

    /**
     * Inspects the manager's sessions, and returns a report with one result per line. "unsaveable N" counts the
     * sessions that can't move intact. "unchecked N" counts the sessions that were busy, or were skipped for lack of
     * time or heap. "stays REASON" explains why a session can't move. library/README.md lists the extra lines for
     * Redis.
     */
    String of(Manager manager) {
        List<StandardSession> all = Arrays.stream(manager.findSessions()).filter(session -> !slot.visitors.isTest(session))
                .map(StandardSession.class::cast).collect(Collectors.toList());
        List<StandardSession> waiting = new ArrayList<>(all.subList(0, Math.min(all.size(), SAMPLE)));
        while (!waiting.isEmpty() && hasTime()) {
            slot.requests.endFinished();
            waiting.removeIf(session -> hasTime() && inspectIfIdle(session));
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        unchecked.addAll(waiting);
        unsaveable.addAll(shared.found.keySet());
        obstacle = obstacle.or(() -> shared.found.values().stream().findAny());
        return "unsaveable " + scaledUp(unsaveable, all.size()) + "\nunchecked " + scaledUp(unchecked, all.size()) + "\n"
                + obstacle.map(reason -> "stays " + reason.getMessage() + "\n").orElse("")
                + (redis == null ? "" : redis.lines(all.size()));
    }

    private boolean inspectIfIdle(StandardSession session) {
        try {
            return slot.requests.runIfIdle(session, deadline, () -> recordResult(session, Packing.ofIdle(slot, appState, session, shape -> hasTime())));
        } catch (Packing.PostponedException later) {
            return false;
        }
    }

    private void recordResult(StandardSession session, Packing packing) {
        shared.add(session, packing);
        if (redis != null) {
            redis.add(session, packing);
        }
        packing.obstacle().ifPresent(found -> {
            obstacle = Optional.of(found);
            (found.kind == Obstacle.Kind.NO_ROOM ? unchecked : unsaveable).add(session);
        });
    }

    private boolean hasTime() {
        return System.nanoTime() - deadline < 0;
    }

    private static long scaledUp(Set<Session> found, int all) {
        return all <= SAMPLE ? found.size() : (long) Math.ceil((double) found.size() * all / SAMPLE);
    }
}
