package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.Session;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.session.StandardSession;

/**
 * Makes Tomcat load and save SESSIONS.ser, and writes SESSIONS.count next to it. Spring's own property would also turn
 * on saving for other web servers. They keep the file that they have loaded, so a crash would undo logouts.
 */
final class SavedSessions {

    private static final int NAMES_IN_LOG = 10;

    private final StandardManager manager;
    private final Path sessionFile;
    private final Path countFile;
    private int saved;
    private int damaged;

    SavedSessions(StandardManager manager, Path folder) {
        this.manager = manager;
        sessionFile = folder.resolve("SESSIONS.ser").toAbsolutePath();
        countFile = folder.resolve("SESSIONS.count");
    }

    /** Tomcat deletes the file. It has already loaded it if the app has turned saving on. */
    void load() {
        Tasks.attempt("delete the last count", () -> Files.deleteIfExists(countFile));
        if (Files.exists(sessionFile)) {
            manager.setPathname(sessionFile.toString());
            Tasks.attempt("load all saved sessions", manager::load);
        }
        manager.setPathname(null);
    }

    /** There is no count unless these are all of the app's sessions. */
    void saveAtShutdown(Logins logins, BooleanSupplier areAll) {
        manager.setPathname(sessionFile.toString());
        manager.addLifecycleListener(event -> {
            if (Lifecycle.BEFORE_STOP_EVENT.equals(event.getType())) {
                Tasks.attempt("end displaced sessions", () -> endExpired(logins));
                Tasks.attempt("check the sessions before they are saved", this::dropUnsaveableAttributes);
                saved = manager.getActiveSessions();
            } else if (Lifecycle.AFTER_STOP_EVENT.equals(event.getType()) && areAll.getAsBoolean()) {
                Tasks.attempt("write the count of saved sessions", this::writeCount);
            }
        });
    }

    /** Only this JVM knows that Spring Security has logged them out. */
    private void endExpired(Logins logins) {
        for (Session session : manager.findSessions()) {
            if (logins.isExpired(session.getIdInternal())) {
                manager.remove(session);
            }
        }
    }

    /** If Tomcat fails in the middle of one attribute, its whole file may be unreadable. */
    private void dropUnsaveableAttributes() {
        Trial trial = new Trial();
        Set<String> dropped = new TreeSet<>();
        for (Session each : manager.findSessions()) {
            StandardSession session = (StandardSession) each;
            if (unsaveable(session, trial).isEmpty()) {
                continue;
            }
            // Attributes may let go of such fields when they hear that they will be saved.
            session.passivate();
            List<String> names = unsaveable(session, trial);
            names.forEach(name -> session.removeAttribute(name, false));
            dropped.addAll(names);
            damaged += names.isEmpty() ? 0 : 1;
        }
        if (damaged > 0) {
            Tasks.say("attributes that cannot be serialized are dropped from " + damaged + " of the sessions: "
                    + dropped.stream().limit(NAMES_IN_LOG).collect(Collectors.joining(", ")));
        }
    }

    private static List<String> unsaveable(StandardSession session, Trial trial) {
        return Trial.attributesOf(session).entrySet().stream()
                .filter(attribute -> trial.of(attribute.getValue()) != Trial.Result.SAVEABLE)
                .map(Map.Entry::getKey)
                .collect(Collectors.toList());
    }

    /** Tomcat writes no file if it has no sessions. */
    private void writeCount() throws IOException {
        if (saved == 0 || Files.exists(sessionFile)) {
            Report.replace(countFile, "saved " + saved + "\ndamaged " + damaged + "\n");
        }
    }
}
