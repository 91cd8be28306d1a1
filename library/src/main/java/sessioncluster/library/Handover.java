package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.catalina.Container;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.session.StandardManager;

/** Follows the kit's orders for a handover, and answers each. README.md describes the phases. */
final class Handover {

    private static final Duration LOOK = Duration.ofMillis(100);
    private static final Duration SWEEP = Duration.ofSeconds(1);

    private final StandardManager manager;
    private final Slot slot;
    private volatile Sharing sharing;
    private List<String> answered = List.of();
    private long lastSweep;
    private boolean hasLeft;

    Handover(StandardManager manager, Slot slot) {
        this.manager = manager;
        this.slot = slot;
    }

    /** A JVM that restarts during a handover joins it before its port opens. */
    void start() throws IOException {
        join(order());
        manager.addLifecycleListener(event -> {
            if (Lifecycle.BEFORE_STOP_EVENT.equals(event.getType())) {
                Tasks.attempt("leave the handover", this::leave);
            }
        });
        Tasks.every(Tasks.IDLE_LOOK, "follow the handover", this::followToTheEnd);
    }

    /** Returns null between handovers; each request asks. */
    SharedSessions sessions() {
        Sharing current = sharing;
        return current == null ? null : current.sessions;
    }

    /** Returns the phase, the folder's name and the slots, the receiver first; nothing if this one isn't meant. */
    private List<String> order() throws IOException {
        Path file = slot.orderFile().orElseThrow();
        try {
            List<String> words = file.toFile().exists() ? List.of(Files.readString(file).strip().split(" ")) : List.of();
            return words.contains(slot.id().orElseThrow()) ? words : List.of();
        } catch (NoSuchFileException withdrawn) {
            return List.of();
        }
    }

    private void followToTheEnd() throws IOException, InterruptedException {
        follow();
        while (sharing != null) {
            Thread.sleep(LOOK.toMillis());
            follow();
        }
    }

    private synchronized void follow() throws IOException {
        List<String> order = order();
        if (hasLeft || (!order.isEmpty() && !isServing())) {
            return;
        }
        if (order.isEmpty()) {
            close();
        } else if (!order.equals(answered)) {
            String result = carryOut(order);
            Report.replace(slot.answerFile(), order.get(0) + " " + order.get(1) + "\n" + result);
            answered = order;
        } else if (sharing != null && System.nanoTime() - lastSweep > SWEEP.toNanos()) {
            sharing.sweep();
            lastSweep = System.nanoTime();
        }
    }

    private String carryOut(List<String> order) {
        Optional<String> problem = Optional.empty();
        try {
            join(order);
            String phase = order.get(0);
            if (sharing == null) {
                problem = Optional.of("the folder of the handover is gone");
            } else if (phase.equals("copy")) {
                problem = sharing.copy();
            } else if (phase.equals("rehearse") && order.get(2).equals(slot.id().orElseThrow())) {
                problem = sharing.rehearse();
            } else if (phase.equals("share")) {
                sharing.sweep();
            } else if (phase.equals("take")) {
                String counts = sharing.takeAll();
                close();
                return counts;
            }
        } catch (IOException | RuntimeException | LinkageError failure) {
            problem = Optional.of("the kit's library has failed with " + SessionFolder.withoutIds(failure.toString()));
        }
        return problem.map(reason -> "stays " + reason + "\n").orElse("");
    }

    private void join(List<String> order) throws IOException {
        if (order.isEmpty()) {
            return;
        }
        Path folder = slot.sharedFolder().resolve(order.get(1));
        if (order.get(0).equals("copy")) {
            Files.createDirectories(folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }
        if (sharing != null && !sharing.path.equals(folder)) {
            close();
        }
        if (sharing == null && Files.isDirectory(folder)) {
            BeforeResponse.requireSupport();
            sharing = new Sharing(manager, slot, folder);
        }
        if (sharing != null) {
            sharing.sessions.takesOthers = List.of("share", "take").contains(order.get(0));
        }
    }

    /** Until then, Spring is still making the beans that attributes may refer to. */
    private boolean isServing() {
        return Arrays.stream(Container.getService(manager.getContext()).findConnectors())
                .anyMatch(connector -> connector.getState().isAvailable());
    }

    private synchronized void leave() throws IOException {
        hasLeft = true;
        if (sharing != null && sharing.sessions.takesOthers) {
            sharing.leave();
        }
        close();
    }

    private void close() throws IOException {
        Sharing ended = sharing;
        sharing = null;
        if (ended != null) {
            ended.close();
        }
    }
}
