package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.apache.catalina.Container;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.session.StandardManager;

/**
 * Runs this JVM's side of a handover, which moves in-memory sessions between the server's two JVMs (slots). The kit
 * starts each phase of the handover by writing an order (a one-line command) to a file. This class polls that file,
 * runs the phase, and writes the result to another file. library/README.md describes the phases.
 */
final class Handover {

    private static final Duration ORDER_POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);

    private final StandardManager manager;
    private final Slot slot;
    private final EventStreams streams;
    private volatile Sharing sharing;
    private List<String> answered = List.of();
    private String lastAnswer = "";
    private long lastSweep;
    private boolean hasLeft;

    Handover(StandardManager manager, Slot slot, EventStreams streams) {
        this.manager = manager;
        this.slot = slot;
        this.streams = streams;
    }

    /** Throws if this version of Tomcat lacks a field that a handover uses. */
    static void requireSupport() {
        BeforeResponse.requireSupport();
        Replica.accessTimeFields();
    }

    /**
     * Starts polling for orders. If this JVM has restarted in the middle of a handover, an order already exists. In
     * that case the JVM joins the handover immediately, before Tomcat accepts any request.
     */
    void start() throws IOException {
        join(order());
        manager.addLifecycleListener(event -> {
            if (Lifecycle.BEFORE_STOP_EVENT.equals(event.getType())) {
                Tasks.attempt("leave the handover", this::leave);
            }
        });
        Tasks.every(Tasks.IDLE_POLL_INTERVAL, "follow the handover", this::pollUntilHandoverEnds);
    }

    /** Returns the sessions of the current handover, or null if there is no handover. Called for every request. */
    SharedSessions sessions() {
        Sharing current = sharing;
        return current == null ? null : current.sessions;
    }

    /**
     * Reads the current order, and returns its words: PHASE FOLDER RECEIVING_SLOT_ID [OTHER_SLOT_ID]. FOLDER is the
     * name of the folder with the session files. Returns an empty list if there is no order, or if neither ID belongs
     * to this JVM.
     */
    private List<String> order() throws IOException {
        Path file = slot.orderFile().orElseThrow();
        try {
            List<String> words = file.toFile().exists() ? List.of(Files.readString(file).strip().split(" ")) : List.of();
            return words.contains(slot.id().orElseThrow()) ? words : List.of();
        } catch (NoSuchFileException withdrawn) {
            return List.of();
        }
    }

    private void pollUntilHandoverEnds() throws IOException, InterruptedException {
        follow();
        while (sharing != null) {
            Thread.sleep(ORDER_POLL_INTERVAL.toMillis());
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
            lastAnswer = "";
            answer(order, carryOut(order));
            answered = order;
        } else if (sharing != null) {
            continuePhase(order);
        }
    }

    private void continuePhase(List<String> order) throws IOException {
        slot.requests.endFinished();
        if (System.nanoTime() - lastSweep > SWEEP_INTERVAL.toNanos()) {
            sharing.sweep();
            lastSweep = System.nanoTime();
        }
        if (order.get(0).equals("leave")) {
            answer(order, staying(order));
        }
    }

    private void answer(List<String> order, String lines) throws IOException {
        String text = order.get(0) + " " + order.get(1) + "\n" + lines;
        if (!text.equals(lastAnswer)) {
            Report.replace(slot.answerFile(), text);
            lastAnswer = text;
        }
    }

    private String carryOut(List<String> order) {
        try {
            join(order);
            if (sharing == null) {
                return stays("the folder of the handover is gone");
            }
            sharing.sessions.other.introduce(connectors()[0]);
            switch (order.get(0)) {
                case "copy":
                    return sharing.copy(isReceiver(order)).map(Handover::stays).orElse("");
                case "rehearse":
                    return isReceiver(order) ? sharing.rehearse().map(Handover::stays).orElse("") : "";
                case "leave":
                    if (isReceiver(order)) {
                        sharing.listAwaitedSessions();
                    } else {
                        sharing.beginToLeave();
                    }
                    return staying(order);
                case "take":
                    String counts = sharing.takeAll();
                    close();
                    return counts;
                default:
                    sharing.share();
                    return "";
            }
        } catch (Obstacle obstacle) {
            return stays(obstacle.getMessage());
        } catch (IOException | RuntimeException | LinkageError failure) {
            return stays("the kit's library has failed with " + SessionFolder.withoutIds(failure.toString()));
        }
    }

    private String staying(List<String> order) throws IOException {
        if (isReceiver(order)) {
            return sharing.reportSessionsAwaited();
        }
        streams.inspect(true);
        return sharing.reportSessionsHeld();
    }

    private boolean isReceiver(List<String> order) {
        return order.get(2).equals(slot.id().orElseThrow());
    }

    private static String stays(String reason) {
        return "stays " + reason + "\n";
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
            requireSupport();
            sharing = new Sharing(manager, slot, folder);
        }
        if (sharing != null) {
            sharing.sessions.takesOthers = !List.of("copy", "rehearse").contains(order.get(0));
            sharing.sessions.other.id = order.stream().skip(2).filter(id -> !id.equals(slot.id().orElseThrow())).findAny().orElse("");
        }
    }

    /**
     * Returns whether Tomcat's port is open. No phase runs until the port is open, because each phase begins by
     * publishing the port number to the other JVM.
     */
    private boolean isServing() {
        return Arrays.stream(connectors()).anyMatch(connector -> connector.getLocalPort() > 0 && connector.getState().isAvailable());
    }

    private Connector[] connectors() {
        return Container.getService(manager.getContext()).findConnectors();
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
