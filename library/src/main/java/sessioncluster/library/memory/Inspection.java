package sessioncluster.library.memory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.AppState;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.copying.SharedObjectFinder;

/**
 * Serializes the sessions, to count those that a restart would end. A sample must be checked, and the other sessions
 * follow while time and heap last.
 */
public final class Inspection {

    // The delay before retrying a session that has an open request.
    public static final Duration PAUSE = Duration.ofMillis(10);
    public static final int SAMPLE = 200;
    // The busy sessions of the sample get another try after this time, even if many other sessions are left.
    private static final Duration LONGEST_ROUND = Duration.ofMillis(200);

    private final TomcatSessions tomcat;
    private final AppState appState;
    private final long deadline;
    // The slower tests for Redis end earlier, so that they leave no session unchecked.
    private final long redisDeadline;
    private final Set<StandardSession> unsaveable = new HashSet<>();
    private final Set<StandardSession> unchecked = new HashSet<>();
    private final SharedObjectFinder shared = new SharedObjectFinder();
    private Optional<Obstacle> obstacle = Optional.empty();
    private long measured;
    private long bytes;
    // The additional checks for Redis; null unless the site is about to store its sessions in Redis.
    private final RedisFit redis;

    Inspection(TomcatSessions tomcat, boolean isForRedis) {
        this.tomcat = tomcat;
        deadline = System.nanoTime() + tomcat.copying.checkTimeLimit.toNanos();
        redisDeadline = deadline - tomcat.copying.checkTimeLimit.toNanos() / 2;
        appState = AppState.of(tomcat.copying);
        redis = isForRedis ? new RedisFit(tomcat.copying) : null;
    }

    /**
     * Inspects the manager's sessions, and returns a report with one result per line. "unsaveable N" counts the
     * sessions that can't move intact. "unchecked N" counts the sessions that were busy, or were skipped for lack of
     * time or heap. "stays REASON" explains why a session can't move. library/README.md lists the other lines.
     */
    String run() {
        List<StandardSession> all = tomcat.real();
        int sampled = Math.min(all.size(), SAMPLE);
        List<StandardSession> sample = new ArrayList<>(all.subList(0, sampled));
        List<StandardSession> others = new ArrayList<>(all.subList(sampled, all.size()));
        while (hasTime() && (!sample.isEmpty() || (!others.isEmpty() && shared.hasRoom()))) {
            tomcat.requests.endFinished();
            sample.removeIf(session -> hasTime() && inspectIfIdle(session));
            long retryAt = System.nanoTime() + LONGEST_ROUND.toNanos();
            others.removeIf(session -> System.nanoTime() - retryAt < 0 && hasTime() && shared.hasRoom() && inspectIfIdle(session));
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        unchecked.addAll(sample);
        unsaveable.addAll(shared.found.keySet());
        unchecked.removeAll(unsaveable);
        shared.found.values().stream().findAny().ifPresent(this::note);
        double scale = all.isEmpty() ? 1 : (double) all.size() / (all.size() - others.size());
        return "unsaveable " + Math.round(unsaveable.size() * scale) + "\nunchecked " + Math.round(unchecked.size() * scale) + "\n"
                + obstacle.map(reason -> "stays " + reason.getMessage() + "\n").orElse("")
                + (redis == null ? "" : redis.lines())
                + "kilobytes " + (measured == 0 ? 0 : bytes * all.size() / measured / 1024) + "\n";
    }

    private boolean inspectIfIdle(StandardSession session) {
        try {
            return tomcat.requests.runIfIdle(session, deadline, () -> recordResult(session, check(session)));
        } catch (Packing.PostponedException later) {
            return false;
        }
    }

    private Packing check(StandardSession session) throws Packing.PostponedException {
        session.passivate();
        try {
            return Packing.check(tomcat.copying, appState, session, shape -> hasTime());
        } finally {
            session.activate();
        }
    }

    private void recordResult(StandardSession session, Packing packing) {
        measured++;
        bytes += packing.size();
        shared.add(session, packing);
        if (redis != null) {
            redis.add(session, packing, System.nanoTime() - redisDeadline < 0);
        }
        packing.obstacle().ifPresent(found -> {
            note(found);
            (found.kind == Obstacle.Kind.NO_ROOM ? unchecked : unsaveable).add(session);
        });
    }

    /** Keeps the reason why a session would end, rather than the reason why another is unchecked. */
    private void note(Obstacle found) {
        obstacle = obstacle.filter(known -> known.kind != Obstacle.Kind.NO_ROOM).or(() -> Optional.of(found));
    }

    private boolean hasTime() {
        return System.nanoTime() - deadline < 0;
    }
}
