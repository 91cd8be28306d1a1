package sessioncluster.library;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.session.StandardSession;

/** Serializes a sample of the sessions once, to estimate how many would lose an attribute in a restart. */
final class Inspection {

    static final Duration LONGEST = Duration.ofSeconds(2);
    // Between two looks at a session that has an open request.
    static final Duration PAUSE = Duration.ofMillis(10);

    private static final int SAMPLE = 200;
    // A stream remembers each object, in up to 64 bytes. It may use a quarter of the free heap.
    private static final int FREE_BYTES_PER_OBJECT = 256;

    private final Slot slot;
    private final LongSupplier freeBytes;
    private final long deadline = System.nanoTime() + LONGEST.toNanos();
    private final List<Session> unsaveable = new ArrayList<>();
    private final List<Session> unchecked = new ArrayList<>();
    private Optional<String> problem = Optional.empty();

    Inspection(Slot slot, LongSupplier freeBytes) {
        this.slot = slot;
        this.freeBytes = freeBytes;
    }

    static long freeHeap() {
        Runtime jvm = Runtime.getRuntime();
        return jvm.maxMemory() - jvm.totalMemory() + jvm.freeMemory();
    }

    /** Returns the lines that README.md describes. */
    String of(Manager manager) {
        Session[] all = manager.findSessions();
        List<StandardSession> waiting = Arrays.stream(all).limit(SAMPLE).map(StandardSession.class::cast)
                .collect(Collectors.toCollection(ArrayList::new));
        while (!waiting.isEmpty() && hasTime()) {
            slot.requests.forgetFinished();
            waiting.removeIf(session -> hasTime() && slot.requests.runIfIdle(session, deadline, () -> inspect(session)));
            LockSupport.parkNanos(PAUSE.toNanos());
        }
        unchecked.addAll(waiting);
        return "unsaveable " + scaledUp(unsaveable, all.length) + "\nunchecked " + scaledUp(unchecked, all.length) + "\n"
                + problem.map(reason -> "stays " + reason + "\n").orElse("");
    }

    private void inspect(StandardSession session) {
        Trial trial = new Trial(objectLimit(freeBytes.getAsLong() / FREE_BYTES_PER_OBJECT));
        boolean isChecked = true;
        for (Object value : Trial.attributesOf(session).values()) {
            Trial.Result result = trial.of(value);
            if (result == Trial.Result.UNSAVEABLE) {
                unsaveable.add(session);
                problem = Optional.of(trial.problem());
                return;
            }
            isChecked &= result == Trial.Result.SAVEABLE;
        }
        if (!isChecked) {
            unchecked.add(session);
        }
    }

    private Trial.Limit objectLimit(long mostObjects) {
        return objects -> {
            if (objects > mostObjects) {
                // A handover would serialize it too.
                problem = Optional.of("the heap has too little room to copy a session");
                return false;
            }
            return hasTime();
        };
    }

    private boolean hasTime() {
        return System.nanoTime() - deadline < 0;
    }

    private long scaledUp(List<Session> found, int all) {
        long real = found.stream().filter(session -> !slot.visitors.isTest(session)).count();
        return all <= SAMPLE ? real : (long) Math.ceil((double) real * all / SAMPLE);
    }
}
