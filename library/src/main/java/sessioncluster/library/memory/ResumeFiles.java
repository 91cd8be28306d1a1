package sessioncluster.library.memory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.Optional;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.TextFiles;

/**
 * Passes the saved sessions to the slot's next JVM after a stop that the kit didn't make, as in a reboot. The files
 * outlast starts that fail, for example because the database isn't up yet. roles/agent/slots/resuming.py decides which
 * slot may load them.
 */
final class ResumeFiles {

    private final Slot slot;
    private final Path sessions;
    private final Path count;

    ResumeFiles(Slot slot, Path folder) {
        this.slot = slot;
        sessions = folder.resolve("resume.ser");
        count = folder.resolve("resume.count");
    }

    /**
     * Leaves the file of saved sessions for the next JVM, except in a handover or a swap. The other JVM may then have a
     * session too, and end it while this one is down.
     */
    void leave(Path saved, int number) throws IOException {
        if (!exists(slot.orderFile()) && !exists(slot.moveOrderFile())) {
            TextFiles.replace(count, "saved " + number + "\n");
            Files.createLink(sessions, saved);
        }
    }

    /** Renames the last JVM's file to `destination` if this JVM may load it, and otherwise deletes it. */
    void takeOrDelete(Path destination) throws IOException {
        try {
            if (Files.exists(sessions) && !Files.exists(destination) && mayLoad()) {
                Files.move(sessions, destination, StandardCopyOption.ATOMIC_MOVE);
            }
        } finally {
            Files.deleteIfExists(sessions);
            Files.deleteIfExists(count);
        }
    }

    private boolean mayLoad() throws IOException {
        String seconds = slot.resumePermit().isPresent() ? TextFiles.read(slot.resumePermit().get()) : "";
        Instant saved = Files.getLastModifiedTime(sessions).toInstant();
        return !seconds.isEmpty() && Instant.now().isBefore(saved.plusSeconds(Long.parseLong(seconds)));
    }

    private static boolean exists(Optional<Path> file) {
        return file.filter(Files::exists).isPresent();
    }
}
