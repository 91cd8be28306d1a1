package sessioncluster.library;

import java.io.Serializable;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.session.StandardSession;

/** Counts Tomcat's sessions, and estimates from a sample how many would lose an attribute in a restart. */
final class SessionCounts {

    private static final int SAMPLE = 200;
    private static final Duration TRIAL_TIME = Duration.ofMillis(5);
    private static final String FAILED_TRIAL = "session-cluster.unsaveable";
    private static final String USE_AT_TRIAL = "session-cluster.tried";

    private final StandardManager manager;
    private final Visitors visitors;
    private final long loaded;
    private final boolean saves;
    private int turn;
    private int slowTurn;
    private Optional<String> problem = Optional.empty();

    SessionCounts(StandardManager manager, Visitors visitors, long loaded, boolean saves) {
        this.manager = manager;
        this.visitors = visitors;
        this.loaded = loaded;
        this.saves = saves;
    }

    /** Returns the report's lines; none once Tomcat stops, because it then ends the sessions that it has saved. */
    Optional<String> lines() {
        long live = manager.getActiveSessions();
        String lines = "loaded " + loaded + "\nlive " + live + "\nexpired " + manager.getExpiredSessions() + "\n";
        if (saves) {
            lines += "unsaveable " + unsaveableAmong(live) + "\n";
        }
        return manager.getState().isAvailable() ? Optional.of(lines) : Optional.empty();
    }

    /** Returns why a session of the last sample can't be saved. */
    Optional<String> problem() {
        return problem;
    }

    /** Fields inside attributes show only in a trial, which takes time: each call goes on where the last one ended. */
    void inspect() {
        List<StandardSession> sample = sample();
        // This also ends those that have timed out, which Tomcat does only once a minute.
        sample.removeIf(session -> !manager.getState().isAvailable() || !session.isValid());
        if (!saves || sample.isEmpty()) {
            return;
        }
        Trial trial = new Trial();
        long began = System.nanoTime();
        for (int left = sample.size(); left > 0 && System.nanoTime() - began < TRIAL_TIME.toNanos(); left--) {
            turn = (turn + 1) % sample.size();
            if (wasUsedSinceTrial(sample.get(turn))) {
                note(sample.get(turn), trial);
            }
        }
        // The app can also change a session outside its requests.
        slowTurn = (slowTurn + 1) % sample.size();
        note(sample.get(slowTurn), trial);
    }

    private static boolean wasUsedSinceTrial(StandardSession session) {
        return !Long.valueOf(session.getThisAccessedTimeInternal()).equals(session.getNote(USE_AT_TRIAL));
    }

    private static void note(StandardSession session, Trial trial) {
        session.setNote(USE_AT_TRIAL, session.getThisAccessedTimeInternal());
        if (Trial.attributesOf(session).values().stream().anyMatch(value -> trial.of(value) == Trial.Result.UNSAVEABLE)) {
            session.setNote(FAILED_TRIAL, trial.problem());
        } else {
            session.removeNote(FAILED_TRIAL);
        }
    }

    private long unsaveableAmong(long live) {
        List<StandardSession> sample = sample();
        List<StandardSession> failed = sample.stream().filter(each -> problemOf(each).isPresent()).collect(Collectors.toList());
        problem = failed.stream().findAny().flatMap(SessionCounts::problemOf);
        long found = failed.stream().filter(each -> !visitors.isTest(each)).count();
        return found == 0 ? 0 : (long) Math.ceil((double) (found * live) / sample.size());
    }

    private static Optional<String> problemOf(StandardSession session) {
        return Optional.ofNullable((String) session.getNote(FAILED_TRIAL))
                .or(() -> Trial.attributesOf(session).values().stream().filter(value -> !(value instanceof Serializable))
                        .findAny().map(value -> Trial.cannotSerialize(value.getClass().getName())));
    }

    private List<StandardSession> sample() {
        return Arrays.stream(manager.findSessions()).limit(SAMPLE).map(StandardSession.class::cast)
                .collect(Collectors.toList());
    }
}
