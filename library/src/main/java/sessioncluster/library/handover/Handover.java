package sessioncluster.library.handover;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.requests.EventStreams;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Runs this JVM's side of a handover. The kit starts each phase of the handover by writing an order to a file. This
 * class polls that file, runs the phase, and writes the result to another file. library/README.md describes the phases.
 */
public final class Handover {

    private static final Duration ORDER_POLL_INTERVAL = Duration.ofMillis(100);
    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(1);

    private final TomcatSessions tomcat;
    private final Slot slot;
    private final EventStreams streams;
    private volatile HandoverPhases phases;
    private List<String> answered = List.of();
    private String lastAnswer = "";
    private long lastSweep;
    private boolean hasLeft;

    public Handover(TomcatSessions tomcat, Slot slot, EventStreams streams) {
        this.tomcat = tomcat;
        this.slot = slot;
        this.streams = streams;
    }

    /** Throws if this version of Tomcat lacks a field that a handover uses. */
    public static void requireSupport() {
        BeforeResponse.requireSupport();
        Replica.accessTimeFields();
    }

    /**
     * Starts polling for orders. If this JVM has restarted in the middle of a handover, an order already exists. In
     * that case the JVM joins the handover immediately, before Tomcat accepts any request.
     */
    public void start() throws IOException {
        join(order());
        tomcat.beforeStop(() -> Tasks.attempt("leave the handover", this::leave));
        Tasks.every(Tasks.IDLE_POLL_INTERVAL, "follow the handover", this::pollUntilHandoverEnds);
    }

    /** Returns the sessions of the current handover, or null if there is no handover. Called for every request. */
    public ReplicatedSessions sessions() {
        HandoverPhases current = phases;
        return current == null ? null : current.sessions;
    }

    /**
     * Reads the current order, and returns its words: PHASE FOLDER RECEIVING_SLOT_ID [OTHER_SLOT_ID]. FOLDER is the
     * name of the folder with the session files. Returns an empty list if there is no order, or if neither ID belongs
     * to this JVM.
     */
    private List<String> order() throws IOException {
        List<String> words = List.of(TextFiles.read(slot.orderFile().orElseThrow()).split(" "));
        return words.contains(slot.id().orElseThrow()) ? words : List.of();
    }

    private void pollUntilHandoverEnds() throws IOException, InterruptedException {
        follow();
        while (phases != null) {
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
        } else if (phases != null) {
            continuePhase(order);
        }
    }

    private void continuePhase(List<String> order) throws IOException {
        tomcat.requests.endFinished();
        if (System.nanoTime() - lastSweep > SWEEP_INTERVAL.toNanos()) {
            phases.sweep();
            lastSweep = System.nanoTime();
        }
        if (order.get(0).equals("leave")) {
            answer(order, staying(order));
        }
    }

    private void answer(List<String> order, String lines) throws IOException {
        String text = order.get(0) + " " + order.get(1) + "\n" + lines;
        if (!text.equals(lastAnswer)) {
            TextFiles.replace(slot.answerFile(), text);
            lastAnswer = text;
        }
    }

    private String carryOut(List<String> order) {
        try {
            join(order);
            if (phases == null) {
                return stays("the folder of the handover is gone");
            }
            phases.sessions.other.introduce(tomcat.connectors()[0]);
            switch (order.get(0)) {
                case "copy":
                    return phases.copy(isReceiver(order)).map(Handover::someStay).orElse("");
                case "rehearse":
                    return isReceiver(order) ? rehearse() : "";
                case "leave":
                    if (isReceiver(order)) {
                        phases.listAwaitedSessions();
                    } else {
                        phases.beginToLeave();
                    }
                    return staying(order);
                case "take":
                    String counts = phases.takeAll();
                    close();
                    return counts;
                default:
                    phases.share();
                    return "";
            }
        } catch (Obstacle obstacle) {
            return stays(obstacle.getMessage());
        } catch (IOException | RuntimeException | LinkageError failure) {
            return stays("the kit's library has failed with " + Tasks.withoutIds(failure.toString()));
        }
    }

    private String rehearse() throws IOException {
        if (!phases.hasSameCookie()) {
            return stays("the release has another session cookie or context path") + "code OTHER_COOKIE\n";
        }
        return phases.rehearse().map(Handover::someStay).orElse("");
    }

    private String staying(List<String> order) throws IOException {
        if (isReceiver(order)) {
            return phases.reportSessionsAwaited();
        }
        streams.inspect(true);
        return phases.reportSessionsHeld();
    }

    private boolean isReceiver(List<String> order) {
        return order.get(2).equals(slot.id().orElseThrow());
    }

    private static String stays(String reason) {
        return "stays " + reason + "\n";
    }

    /**
     * The code tells the kit that it may go on without the sessions that can't move. A lack of room gets no code,
     * because a restart would keep those sessions.
     */
    private static String someStay(String reason) {
        return stays(reason) + (HandoverPhases.LACK_OF_ROOM.contains(reason) ? "" : "code SESSION_OBSTACLE\n");
    }

    private void join(List<String> order) throws IOException {
        if (order.isEmpty()) {
            return;
        }
        Path folder = slot.sharedFolder().resolve(order.get(1));
        if (order.get(0).equals("copy")) {
            Files.createDirectories(folder, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        }
        if (phases != null && !phases.path.equals(folder)) {
            close();
        }
        if (phases == null && Files.isDirectory(folder)) {
            requireSupport();
            phases = new HandoverPhases(tomcat, slot.id().orElseThrow(), folder);
        }
        if (phases != null) {
            phases.sessions.takesOthers = !List.of("copy", "rehearse").contains(order.get(0));
            phases.sessions.other.id = order.stream().skip(2).filter(id -> !id.equals(slot.id().orElseThrow())).findAny().orElse("");
        }
    }

    /**
     * Returns whether Tomcat's port is open. No phase runs until the port is open, because each phase begins by
     * publishing the port number to the other JVM.
     */
    private boolean isServing() {
        return Arrays.stream(tomcat.connectors()).anyMatch(connector -> connector.getLocalPort() > 0 && connector.getState().isAvailable());
    }

    private synchronized void leave() throws IOException {
        hasLeft = true;
        if (phases != null && phases.sessions.takesOthers) {
            phases.leave();
        }
        close();
    }

    private void close() throws IOException {
        HandoverPhases ended = phases;
        phases = null;
        if (ended != null) {
            ended.close();
        }
    }
}
