package sessioncluster.library.slot;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import sessioncluster.library.support.Tasks;

/** The settings that the kit passes to this JVM in environment variables, and the JVM's reports to the kit. */
public final class Slot {

    public final SessionReport report;
    public final Description description;
    private final Map<String, String> variables;

    public Slot(Map<String, String> variables) {
        this.variables = variables;
        report = new SessionReport(variable("SLOT_REPORT").map(Path::of));
        description = new Description(runtimeFolder().map(folder -> folder.resolve("app")));
    }

    /** Returns the slot ID that is appended to each session ID, so that nginx can route to this slot. */
    public Optional<String> id() {
        return variable("SLOT_ID");
    }

    public Optional<Path> runtimeFolder() {
        return variable("SLOT_RUNTIME").map(Path::of);
    }

    /** Returns whether this JVM has yet to pass the kit's health checks. */
    public boolean isUnchecked() {
        return isMarked(".unchecked");
    }

    /** Returns whether this slot is not the server's active slot, which gets the new visitors. */
    public boolean isInactive() {
        return isMarked(".inactive");
    }

    public Optional<Path> sessionFolder() {
        return variable("SERVER_SERVLET_SESSION_STOREDIR").map(Path::of);
    }

    /** Returns the file that, if it exists, allows this JVM to load the sessions from before a reboot. */
    public Optional<Path> resumePermit() {
        return variable("SLOT_RESUME").map(Path::of);
    }

    public Optional<Path> orderFile() {
        return variable("SLOT_HANDOVER").map(Path::of);
    }

    public Optional<Path> moveOrderFile() {
        return variable("SLOT_MOVE").map(Path::of);
    }

    /** Returns the file that lists which unreadable sessions in Redis may end. */
    public Optional<Path> unreadableList() {
        return variable("SLOT_UNREADABLE").map(Path::of);
    }

    /** Returns the slot's ID. The kit sets SLOT_OWN_ID for every slot, but SLOT_ID only if sessions are in memory. */
    public String ownId() {
        return variable("SLOT_OWN_ID").orElseThrow();
    }

    /** Returns the file in which this slot's previous JVM has saved its sessions. */
    public Path savedForRedis() {
        return Path.of(variable("SLOT_SAVED").orElseThrow());
    }

    public Path answerFile() {
        return Path.of(variable("SLOT_REPORT").orElseThrow() + ".handover");
    }

    public boolean hasSharedFolder() {
        return variable("SLOT_SHARED").isPresent();
    }

    public Path sharedFolder() {
        return Path.of(variable("SLOT_SHARED").orElseThrow());
    }

    /**
     * Aborts the app's startup if the app has loaded fewer saved sessions from disk than the kit requires. The kit then
     * rolls back to the release that saved the sessions.
     */
    public void requireLoaded(long sessions) {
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
    public boolean attempt(String what, Tasks.Task step) {
        boolean hasWorked = Tasks.attempt(what, step);
        if (!hasWorked) {
            report.hide("the library cannot " + what);
        }
        return hasWorked;
    }

    /** Like `attempt`, and also reports that the hook is broken after a failure. */
    public boolean attempt(Hook hook, String what, Tasks.Task step) {
        boolean hasWorked = attempt(what, step);
        if (!hasWorked) {
            description.addBroken(hook);
        }
        return hasWorked;
    }

    /** Installs or tests a hook without which the sessions can still be counted. A failure is reported to the kit. */
    public void install(Hook hook, Tasks.Task step) {
        if (!Tasks.attempt(hook.task, step)) {
            description.addBroken(hook);
        }
    }

    public void reportBroken(Hook hook, String reason) {
        Tasks.logOnce("cannot " + hook.task + ": " + reason);
        description.addBroken(hook);
    }

    private boolean isMarked(String suffix) {
        return runtimeFolder().filter(folder -> Files.exists(Path.of(folder + suffix))).isPresent();
    }

    private Optional<String> variable(String name) {
        return Optional.ofNullable(variables.get(name)).filter(value -> !value.isEmpty());
    }
}
