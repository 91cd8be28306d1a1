package sessioncluster.library.memory;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.apache.catalina.session.StandardManager;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.AppState;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.copying.SessionInput;
import sessioncluster.library.copying.SessionOutput;
import sessioncluster.library.copying.SharedObjectFinder;
import sessioncluster.library.memory.Visitors.Travel;
import sessioncluster.library.slot.SessionReport;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Saves the sessions in SESSIONS.ser at shutdown, and loads them at the next start. SESSIONS.count records how many
 * sessions were saved. A session is saved and loaded whole or not at all, because an app can't tell that a logged-in
 * visitor's session lacks something, and would fail until the session times out.
 *
 * <p>All real visitors' sessions are serialized into one object stream, as in Tomcat's format. With one stream per
 * session, an object that many sessions share would be loaded once for each session, which could fill the heap. Only
 * if that stream fails to load are the remaining sessions loaded one by one (see SpareCopies).
 *
 * <p>A test session is saved only if its visitor has asked to keep it (see TestOrders). Each test session has its own
 * nested stream, so that a failure to load it affects no other session. The test sessions come last in the file.
 */
public final class SavedSessions {

    public interface TestTaker {
        void take(StandardSession session, List<SessionOutput.Skipped> skipped, Travel travel) throws IOException;
    }

    private static final int TEST_FOLLOWS = 1;
    private static final String FILE = "SESSIONS.ser";
    private static final String SET_ASIDE = "SESSIONS.next";
    // roles/agent/steps/slot.py searches the log for this prefix, and shows the line to the user.
    private static final String NOT_LOADED = "not all saved sessions are back, because ";
    private static final String NOT_SAVED = "a session ends instead of being saved, because ";

    private final TomcatSessions tomcat;
    private final SessionReport report;
    private final Path folder;
    private final ResumeFiles resume;
    private int loaded;

    public SavedSessions(TomcatSessions tomcat, Slot slot, Path folder) {
        this.tomcat = tomcat;
        report = slot.report;
        this.folder = folder;
        resume = new ResumeFiles(slot, folder);
        ((StandardManager) tomcat.manager).setPathname(null);
    }

    /**
     * Hides SESSIONS.ser from Tomcat by renaming it before Tomcat starts. If the app has enabled session persistence,
     * Tomcat would otherwise load the file before the Spring beans exist. Also deletes the old SESSIONS.count.
     */
    public static void setAside(Path folder) throws IOException {
        Files.deleteIfExists(folder.resolve("SESSIONS.count"));
        if (Files.exists(folder.resolve(FILE))) {
            Files.move(folder.resolve(FILE), folder.resolve(SET_ASIDE), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /**
     * Loads the saved sessions, and returns the number of real ones. A session ends instead if serialization has lost
     * some of its data, such as the value of a transient field.
     *
     * <p>The file is deleted so that it is loaded only once. Otherwise a restart after a crash would load the file
     * again, and revive the sessions of users who have logged out in the meantime.
     */
    public int load() {
        Path file = folder.resolve(SET_ASIDE);
        Tasks.attempt("resume the sessions", () -> resume.takeOrDelete(file));
        if (Files.exists(file)) {
            Tasks.attempt("load all saved sessions", () -> {
                try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "r")) {
                    deleteDurably(file);
                    readLoadable(content, tomcat, this::activate, this::activateTest);
                }
            });
        }
        return loaded;
    }

    /** Without the sync, a power cut could bring the file back. */
    private void deleteDurably(Path file) throws IOException {
        Files.delete(file);
        try (FileChannel entries = FileChannel.open(folder)) {
            entries.force(true);
        }
    }

    public void saveAtShutdown() {
        tomcat.beforeStop(() -> Tasks.attempt("save the sessions", this::save));
    }

    /**
     * Returns a file's real sessions without adding them to the manager, and passes test sessions to `tests`. Throws an
     * Obstacle if a real session is incomplete, for example because a transient field has lost its value.
     */
    public static List<StandardSession> read(Path file, TomcatSessions tomcat, TestTaker tests) throws IOException {
        List<StandardSession> sessions = new ArrayList<>();
        List<SessionOutput.Skipped> skipped = new ArrayList<>();
        try (InputStream content = new BufferedInputStream(Files.newInputStream(file))) {
            SessionInput rest = readAll(content, tomcat, (session, fields) -> {
                sessions.add(session);
                skipped.addAll(fields);
            });
            readTests(rest, tomcat, tests);
        }
        SessionInput.requireRestored(skipped);
        return sessions;
    }

    /** Like `read`, but leaves out the real sessions that are incomplete or fail to load. */
    public static List<StandardSession> readIntact(Path file, TomcatSessions tomcat, TestTaker tests) throws IOException {
        List<StandardSession> sessions = new ArrayList<>();
        try (RandomAccessFile content = new RandomAccessFile(file.toFile(), "r")) {
            readLoadable(content, tomcat, (session, skipped) -> {
                if (Tasks.attemptSilently(() -> SessionInput.requireRestored(skipped))) {
                    sessions.add(session);
                }
            }, tests);
        }
        return sessions;
    }

    private static void readLoadable(RandomAccessFile file, TomcatSessions tomcat,
            BiConsumer<StandardSession, List<SessionOutput.Skipped>> taker, TestTaker tests) throws IOException {
        long[] taken = {0};
        try {
            SessionInput rest = readAll(new BufferedInputStream(new FileInputStream(file.getFD())), tomcat, (session, skipped) -> {
                taken[0]++;
                taker.accept(session, skipped);
            });
            readTests(rest, tomcat, tests);
        } catch (Obstacle obstacle) {
            Tasks.say(NOT_LOADED + obstacle.getMessage());
            Tasks.attempt("load the sessions one by one", () -> SpareCopies.read(file, taken[0], tomcat.copying.heap,
                    copy -> Tasks.attemptSilently(() -> readAll(new ByteArrayInputStream(copy), tomcat, taker))));
        }
    }

    /** Passes each session that `writeAll` has written to `taker`. Returns the stream, positioned after them. */
    private static SessionInput readAll(InputStream content, TomcatSessions tomcat,
            BiConsumer<StandardSession, List<SessionOutput.Skipped>> taker) throws IOException {
        tomcat.copying.singletons.update();
        SessionInput stream = new SessionInput(content, tomcat.copying, tomcat.classLoader());
        try {
            // The stream starts with the session count. The count's Java type identifies the format:
            // - Long: this class wrote the file. After each session comes a list of the fields that weren't serialized.
            // - Integer: Tomcat wrote the file, under a previous kit version. There are no lists of fields.
            Number count = (Number) stream.readObject();
            for (long left = count.longValue(); left > 0; left--) {
                StandardSession session = (StandardSession) tomcat.manager.createEmptySession();
                session.readObjectData(stream);
                taker.accept(session, count instanceof Long ? stream.readSkipped() : List.of());
            }
        } catch (IOException | ClassNotFoundException | RuntimeException | LinkageError | StackOverflowError failure) {
            throw stream.obstacleBehind(failure);
        }
        return stream;
    }

    private static void readTests(SessionInput rest, TomcatSessions tomcat, TestTaker taker) {
        Tasks.attemptSilently(() -> {
            while (rest.read() == TEST_FOLLOWS) {
                String travel = rest.readUTF();
                InputStream nested = new ByteArrayInputStream(rest.readNBytes(rest.readInt()));
                Tasks.attemptSilently(() -> readAll(nested, tomcat,
                        (session, skipped) -> Tasks.attemptSilently(() -> taker.take(session, skipped, Travel.valueOf(travel)))));
            }
        });
    }

    private void activateTest(StandardSession session, List<SessionOutput.Skipped> skipped, Travel travel) throws IOException {
        session.activate();
        SessionInput.requireRestored(skipped);
        tomcat.visitors.addTest(session, travel);
        tomcat.manager.add(session);
    }

    private void activate(StandardSession session, List<SessionOutput.Skipped> skipped) {
        tomcat.manager.add(session);
        session.activate();
        try {
            SessionInput.requireRestored(skipped);
            loaded++;
        } catch (Obstacle incomplete) {
            tomcat.manager.remove(session);
            Tasks.logOnce(NOT_LOADED + incomplete.getMessage());
        }
    }

    private void save() throws IOException {
        List<StandardSession> sessions = new ArrayList<>();
        for (StandardSession each : tomcat.all()) {
            // Skip a session that Spring Security has marked as expired because of maximumSessions. The mark exists
            // only in this JVM's session registry, so saving the session would revive the login.
            if (!tomcat.logins.isExpired(each.getIdInternal())) {
                sessions.add(each);
            }
            // Remove every session from the manager, or Tomcat would expire it at shutdown and notify the app's
            // listeners.
            tomcat.manager.remove(each);
        }
        sessions.forEach(StandardSession::passivate);
        AppState appState = sessions.isEmpty() ? AppState.UNKNOWN : AppState.of(tomcat.copying);
        List<StandardSession> tests = sessions.stream().filter(tomcat.visitors::isKept).collect(Collectors.toList());
        sessions.removeIf(tomcat.visitors::isTest);
        tests.removeIf(test -> !findUnsaveable(List.of(test), appState).isEmpty());
        Set<StandardSession> ended = findUnsaveable(sessions, appState);
        sessions.removeIf(ended::contains);
        if (!sessions.isEmpty() || !tests.isEmpty()) {
            write(folder.resolve(FILE), tomcat, sessions, tests);
        }
        if (report.hidden().isEmpty()) {
            TextFiles.replace(folder.resolve("SESSIONS.count"), "saved " + sessions.size() + "\nended " + ended.size() + "\n");
            if (!sessions.isEmpty()) {
                Tasks.attempt("leave the sessions for the next start", () -> resume.leave(folder.resolve(FILE), sessions.size()));
            }
        }
        // Tomcat expires these sessions and notifies the app's listeners, as it does without the library.
        for (StandardSession session : ended) {
            session.activate();
            tomcat.manager.add(session);
        }
    }

    /** Returns the sessions that would not work as before in the next JVM. */
    private Set<StandardSession> findUnsaveable(List<StandardSession> sessions, AppState appState) {
        Set<StandardSession> unsaveable = new HashSet<>();
        SharedObjectFinder shared = new SharedObjectFinder();
        for (StandardSession session : sessions) {
            try {
                requireSaveable(session, appState, shared);
            } catch (IOException | RuntimeException | LinkageError | StackOverflowError failure) {
                // Only an Obstacle's message is sure to contain no visitor's data.
                Tasks.logOnce(NOT_SAVED + (failure instanceof Obstacle ? failure.getMessage() : "of a " + failure.getClass().getName()));
                unsaveable.add(session);
            }
        }
        shared.found.values().stream().findAny().ifPresent(obstacle -> Tasks.logOnce(NOT_SAVED + obstacle.getMessage()));
        unsaveable.addAll(shared.found.keySet());
        return unsaveable;
    }

    private void requireSaveable(StandardSession session, AppState appState, SharedObjectFinder shared) throws IOException {
        Optional<Obstacle> obstacle;
        try {
            Packing packing = Packing.check(tomcat.copying, appState, session, Packing.Limit.NONE);
            shared.add(session, packing);
            obstacle = packing.obstacle();
        } catch (Packing.PostponedException changing) {
            requireSerializable(session);
            return;
        }
        if (obstacle.isPresent() && obstacle.get().kind != Obstacle.Kind.NO_ROOM) {
            throw obstacle.get();
        } else if (obstacle.isPresent()) {
            requireSerializable(session);
        }
    }

    /**
     * The least check of a session, which needs no more heap than saving it. Without this check, Tomcat would write the
     * session and leave out an attribute that it can't serialize.
     */
    private void requireSerializable(StandardSession session) throws IOException {
        new SessionOutput(OutputStream.nullOutputStream(), tomcat.copying).writeObject(Packing.attributesOf(session));
    }

    public static void write(Path file, TomcatSessions tomcat, List<StandardSession> sessions, List<StandardSession> tests) throws IOException {
        Path next = Path.of(file + ".new");
        try (SessionOutput stream = new SessionOutput(new BufferedOutputStream(Files.newOutputStream(next)), tomcat.copying)) {
            writeAll(stream, sessions);
            for (StandardSession test : tests) {
                ByteArrayOutputStream nested = new ByteArrayOutputStream();
                Travel travel = tomcat.visitors.travelOf(test);
                if (travel != null && Tasks.attemptSilently(() -> writeAll(new SessionOutput(nested, tomcat.copying), List.of(test)))) {
                    stream.write(TEST_FOLLOWS);
                    stream.writeUTF(travel.name());
                    stream.writeInt(nested.size());
                    nested.writeTo(stream);
                }
            }
        }
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        Tasks.attempt("save spare copies of the sessions", () -> SpareCopies.append(file, sessions, session -> {
            ByteArrayOutputStream copy = new ByteArrayOutputStream();
            try (SessionOutput stream = new SessionOutput(copy, tomcat.copying)) {
                writeAll(stream, List.of(session));
            }
            return copy.toByteArray();
        }));
    }

    private static void writeAll(SessionOutput stream, List<StandardSession> sessions) throws IOException {
        stream.writeObject((long) sessions.size());
        for (StandardSession session : sessions) {
            session.writeObjectData(stream);
            stream.writeSkipped();
        }
    }
}
