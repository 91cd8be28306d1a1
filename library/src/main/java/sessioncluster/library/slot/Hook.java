package sessioncluster.library.slot;

import java.util.Locale;

/**
 * The library's hooks into the app's frameworks. They rely on internals that another version may change, so the library
 * reports those that fail. roles/agent/health/broken_hooks.py tells the user what each failure costs.
 */
public enum Hook {
    SPRING("hook into this version of Spring"),
    PROPERTIES("add the kit's fallbacks to the app's properties"),
    TOMCAT("hook into this version of Tomcat"),
    ACCEPT_COUNT("raise Tomcat's accept-count"),
    BUFFERING("ask nginx to buffer large responses"),
    HANDOVER("hand over sessions with this version of Tomcat"),
    SECURITY("hook into this version of Spring Security"),
    JOBS("coordinate scheduled jobs with the other slot"),
    REPOSITORY("wrap the repository of Spring Session"),
    CHANGES("save changes in place"),
    MOVE("move sessions with this version of Spring Session");

    // Completes the log message "cannot ...".
    public final String task;

    Hook(String task) {
        this.task = task;
    }

    String code() {
        return name().toLowerCase(Locale.ROOT);
    }
}
