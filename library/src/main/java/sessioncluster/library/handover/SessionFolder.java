package sessioncluster.library.handover;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Base64;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import sessioncluster.library.copying.Snapshot;
import sessioncluster.library.memory.Visitors.Travel;

/**
 * The folder through which two JVMs share sessions during a handover. Each session has one file, whose modification
 * time is the session's last access. Empty marker files with a suffix, such as ".ended", record other states of a
 * session.
 *
 * <p>This class uses the streams of java.io, because NIO channels fail in a thread that the app has interrupted.
 */
final class SessionFolder {

    // Longer IDs don't fit into a file name.
    private static final int LONGEST_ID = 160;
    private static final String ENDED = ".ended";
    private static final String OUTDATED = ".outdated";
    private static final Duration END_MARKER_LIFETIME = Duration.ofMinutes(10);
    // The disk space to leave free, because the database may be on the same disk.
    private static final long RESERVE_BYTES = 100L << 20;

    private final Path folder;
    private final String writer;

    SessionFolder(Path folder, String writer) {
        this.folder = folder;
        this.writer = writer;
    }

    static boolean isUsableId(String id) {
        return id != null && !id.isEmpty() && id.length() <= LONGEST_ID;
    }

    /** Returns whether the folder exists. The folder disappears when the handover ends (see `retire`). */
    boolean exists() {
        return Files.isDirectory(folder);
    }

    /**
     * Renames the folder at the end of the handover. The session files are no longer updated from then on, and the
     * rename keeps both JVMs from loading stale sessions.
     */
    void retire() throws IOException {
        Files.move(folder, folder.resolveSibling(folder.getFileName() + ENDED));
    }

    boolean hasRoom() {
        return folder.toFile().getUsableSpace() > RESERVE_BYTES;
    }

    /** Returns the IDs of the sessions that have a file. Also deletes the markers of sessions that ended long ago. */
    Set<String> scan() throws IOException {
        String[] names = folder.toFile().list();
        if (names == null) {
            throw new IOException("cannot list " + folder);
        }
        Set<String> ids = new HashSet<>();
        long markerCutoff = System.currentTimeMillis() - END_MARKER_LIFETIME.toMillis();
        for (String name : names) {
            if (name.indexOf('.') < 0) {
                ids.add(new String(Base64.getUrlDecoder().decode(name), StandardCharsets.UTF_8));
            } else if (name.endsWith(ENDED) && folder.resolve(name).toFile().lastModified() < markerCutoff) {
                Files.deleteIfExists(folder.resolve(name.replace(ENDED, "")));
                Files.deleteIfExists(folder.resolve(name));
            }
        }
        return ids;
    }

    /**
     * Returns the number that identifies the content of a session's file (`Snapshot.version`). The result is empty if
     * the session has ended or never existed.
     */
    OptionalLong version(String id) throws IOException {
        try (DataInputStream file = new DataInputStream(new FileInputStream(file(id, "")))) {
            return file(id, ENDED).exists() ? OptionalLong.empty() : OptionalLong.of(file.readLong());
        } catch (FileNotFoundException failure) {
            // Report the session as ended only if the folder exists and the file really is missing. Java also throws
            // FileNotFoundException for other failures, such as too many open files.
            if (file(id, "").exists() || !exists()) {
                throw failure;
            }
            return OptionalLong.empty();
        }
    }

    long size(String id) {
        return file(id, "").length();
    }

    Snapshot read(String id) throws IOException {
        try (InputStream file = new BufferedInputStream(new FileInputStream(file(id, "")))) {
            return Snapshot.read(file);
        }
    }

    /**
     * Marks a test session as kept (see Visitors).
     *
     * <p>The marker is a separate file, so that a JVM can read it without deserializing the session.
     *
     * @param travel FIRST if the session must move into Redis before the real sessions, otherwise ALWAYS
     */
    void markKept(String id, Travel travel) throws IOException {
        file(id, "." + travel).createNewFile();
    }

    Optional<Travel> keptAs(String id) {
        return Stream.of(Travel.FIRST, Travel.ALWAYS).filter(travel -> file(id, "." + travel).exists()).findFirst();
    }

    boolean isKeptTest(String id) {
        return keptAs(id).isPresent();
    }

    /**
     * Creates a marker to show that the session has changes that are not yet in its file. If this JVM crashes before
     * writing the changes, the other JVM finds the marker and reports the session as lost.
     */
    void markOutdated(String id) throws IOException {
        file(id, OUTDATED).createNewFile();
    }

    /** Deletes the marker of `markOutdated`, and returns whether it existed. */
    boolean unmarkOutdated(String id) {
        return file(id, OUTDATED).delete();
    }

    /** Replaces a session's file atomically, so that a reader never sees partial content, even if this JVM crashes. */
    void write(String id, Snapshot content, long accessed) throws IOException {
        File next = file(id, "." + writer);
        try (OutputStream file = new BufferedOutputStream(new FileOutputStream(next))) {
            content.write(file);
        }
        next.setLastModified(accessed);
        Files.move(next.toPath(), file(id, "").toPath(), StandardCopyOption.ATOMIC_MOVE);
    }

    long accessed(String id) {
        return file(id, "").lastModified();
    }

    void touch(String id, long accessed) {
        if (accessed > accessed(id)) {
            file(id, "").setLastModified(accessed);
        }
    }

    void delete(String id) throws IOException {
        Files.deleteIfExists(file(id, "").toPath());
    }

    /** Deletes a session's file, and leaves a marker so that a concurrent write can't revive the session. */
    void end(String id) throws IOException {
        try {
            file(id, ENDED).createNewFile();
        } finally {
            delete(id);
        }
    }

    /** Returns a session's file. The ID is encoded, because a visitor can send any text as an ID. */
    private File file(String id, String suffix) {
        String name = Base64.getUrlEncoder().withoutPadding().encodeToString(id.getBytes(StandardCharsets.UTF_8));
        return folder.resolve(name + suffix).toFile();
    }
}
