package sessioncluster.library;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** The slot that this JVM runs in: what the kit asks of it through the environment, and its report. */
final class Slot {

    final Report report;
    final Description description;
    final Visitors visitors = new Visitors();
    final OpenRequests requests = new OpenRequests();
    final AppCode code = new AppCode();
    final Singletons singletons = new Singletons(code);
    final Heap heap;
    final IdPrefixes prefixes;
    final Logins logins = new Logins();
    final TestOrders testOrders = new TestOrders(this);
    final Examination examination = new Examination();
    // The two sides of a swap; a JVM has one at most.
    volatile Swap swap;
    volatile MoveReceiver receiver;
    // State outside the sessions, which would stay behind in a handover.
    volatile Optional<String> reasonToStay = Optional.empty();

    private final Map<String, String> variables;
    private final AtomicBoolean hasWebServer = new AtomicBoolean();

    Slot(Map<String, String> variables, Heap heap) {
        this.variables = variables;
        this.heap = heap;
        prefixes = new IdPrefixes(moveOrderFile().map(order -> Path.of(order + ".prefixes")));
        report = new Report(variable("SLOT_REPORT").map(Path::of));
        description = new Description(runtimeFolder().map(folder -> folder.resolve("app")));
        runtimeFolder().ifPresent(folder -> examination.start(Path.of(folder + ".suspect"), folder.resolve("threads")));
    }

    /** Ends each session ID, so that nginx finds the slot. */
    Optional<String> id() {
        return variable("SLOT_ID");
    }

    Optional<Path> runtimeFolder() {
        return variable("SLOT_RUNTIME").map(Path::of);
    }

    /** Returns whether the kit has yet to accept this JVM. */
    boolean isUnchecked() {
        return runtimeFolder().filter(folder -> Files.exists(Path.of(folder + ".unchecked"))).isPresent();
    }

    Optional<Path> sessionFolder() {
        return variable("SERVER_SERVLET_SESSION_STOREDIR").map(Path::of);
    }

    Optional<Path> orderFile() {
        return variable("SLOT_HANDOVER").map(Path::of);
    }

    Optional<Path> moveOrderFile() {
        return variable("SLOT_MOVE").map(Path::of);
    }

    /** Also with sessions in Redis, where no session's ID ends with it. */
    String ownId() {
        return variable("SLOT_OWN_ID").orElseThrow();
    }

    /** The sessions that this slot's previous JVM has saved. */
    Path savedForRedis() {
        return Path.of(variable("SLOT_SAVED").orElseThrow());
    }

    Path answerFile() {
        return Path.of(variable("SLOT_REPORT").orElseThrow() + ".handover");
    }

    Path sharedFolder() {
        return Path.of(variable("SLOT_SHARED").orElseThrow());
    }

    /** Returns true only the first time: the slot has one report and one file of sessions. */
    boolean claimWebServer() {
        return !hasWebServer.getAndSet(true);
    }

    /** The only way in which the library fails a start. The kit then returns to the release that saved them. */
    void requireLoaded(long sessions) {
        long required = variable("SLOT_MUST_LOAD").filter(text -> text.matches("\\d{1,18}")).map(Long::valueOf).orElse(0L);
        // Tomcat's sessions are of no use to a release that keeps its own elsewhere.
        if ((report.hidden().isPresent() ? 0 : sessions) < required) {
            throw new IllegalStateException("This release cannot load the saved sessions");
        }
    }

    /** Runs a step without which the counts would be wrong. If it fails, the app goes on with unknown sessions. */
    boolean attempt(String what, Tasks.Task step) {
        boolean hasWorked = Tasks.attempt(what, step);
        if (!hasWorked) {
            report.hide("the library cannot " + what);
        }
        return hasWorked;
    }

    private Optional<String> variable(String name) {
        return Optional.ofNullable(variables.get(name)).filter(value -> !value.isEmpty());
    }
}
