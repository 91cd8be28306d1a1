package sessioncluster.library;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The library's JVM-wide state, and the settings that the kit passes in environment variables. A slot is one of the two
 * JVM instances of an app server, blue or green.
 */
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
    // The objects that move sessions into or out of Redis. At most one is set: `swap` if this JVM keeps its sessions in
    // memory, or `receiver` if it uses Spring Session.
    volatile Swap swap;
    volatile MoveReceiver receiver;
    // A message that explains why this app's sessions must not move to another JVM, or empty if they may move. The
    // message is set if the app keeps OAuth2 tokens in memory outside the sessions, where a move would lose them.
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

    /** Returns the slot ID that is appended to each session ID, so that nginx can route to this slot. */
    Optional<String> id() {
        return variable("SLOT_ID");
    }

    Optional<Path> runtimeFolder() {
        return variable("SLOT_RUNTIME").map(Path::of);
    }

    /** Returns whether this JVM has yet to pass the kit's health checks. */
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

    /** Returns the slot's ID. The kit sets SLOT_OWN_ID for every slot, but SLOT_ID only if sessions are in memory. */
    String ownId() {
        return variable("SLOT_OWN_ID").orElseThrow();
    }

    /** Returns the file in which this slot's previous JVM has saved its sessions. */
    Path savedForRedis() {
        return Path.of(variable("SLOT_SAVED").orElseThrow());
    }

    Path answerFile() {
        return Path.of(variable("SLOT_REPORT").orElseThrow() + ".handover");
    }

    Path sharedFolder() {
        return Path.of(variable("SLOT_SHARED").orElseThrow());
    }

    /**
     * Registers an embedded web server, and returns true if it is the app's first. The library supports only one web
     * server, because a slot has only one file for its session counts and one file for its saved sessions.
     */
    boolean claimWebServer() {
        return !hasWebServer.getAndSet(true);
    }

    /**
     * Aborts the app's startup if the app has loaded fewer saved sessions from disk than the kit requires. The kit then
     * rolls back to the release that saved the sessions. This is the only case in which the library aborts a startup.
     */
    void requireLoaded(long sessions) {
        long required = variable("SLOT_MUST_LOAD").filter(text -> text.matches("\\d{1,18}")).map(Long::valueOf).orElse(0L);
        // `report.hidden()` is set if the number of sessions is unknown, for example because Shiro stores them. Such an
        // app may never see the sessions that Tomcat has loaded, so count them as 0.
        if ((report.hidden().isPresent() ? 0 : sessions) < required) {
            throw new IllegalStateException("This release cannot load the saved sessions");
        }
    }

    /**
     * Runs a step that the library needs in order to count sessions, and returns whether the step succeeded. After a
     * failure, the app keeps running, but the library reports the number of sessions to the kit as unknown.
     */
    boolean attempt(String what, Tasks.Task step) {
        boolean hasWorked = Tasks.attempt(what, step);
        if (!hasWorked) {
            report.hide("the library cannot " + what);
        }
        return hasWorked;
    }

    /** Like `attempt`, and also reports that the hook is broken after a failure. */
    boolean attempt(Hook hook, String what, Tasks.Task step) {
        boolean hasWorked = attempt(what, step);
        if (!hasWorked) {
            description.addBroken(hook);
        }
        return hasWorked;
    }

    /** Installs or tests a hook without which the sessions can still be counted. A failure is reported to the kit. */
    void install(Hook hook, Tasks.Task step) {
        if (!Tasks.attempt(hook.task, step)) {
            description.addBroken(hook);
        }
    }

    void reportBroken(Hook hook, String reason) {
        Tasks.logOnce("cannot " + hook.task + ": " + reason);
        description.addBroken(hook);
    }

    private Optional<String> variable(String name) {
        return Optional.ofNullable(variables.get(name)).filter(value -> !value.isEmpty());
    }
}
