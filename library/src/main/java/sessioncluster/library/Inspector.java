package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.apache.catalina.Manager;

/**
 * Inspects this JVM's sessions on demand (see Inspection). The kit requests an inspection by writing a file, which this
 * class polls. Whenever that file has new content, this class runs one inspection and writes the result to another
 * file.
 */
final class Inspector {

    private final Manager manager;
    private final Slot slot;
    private final Path folder;
    private String answered;

    Inspector(Manager manager, Slot slot, Path folder) {
        this.manager = manager;
        this.slot = slot;
        this.folder = folder;
    }

    void start() throws IOException {
        // Ignore an inspection request that already exists at startup, because it was meant for the previous JVM.
        answered = question();
        slot.description.addFlag("inspects");
        Tasks.every(Tasks.IDLE_POLL_INTERVAL, "inspect the sessions", () -> {
            // This thread also checks whether the kit has begun to move sessions into or out of Redis (see Swap). A
            // separate polling thread for that check would double the wake-ups in an idle app.
            if (slot.swap != null) {
                slot.swap.wakeIfOrdered();
            }
            answer();
        });
    }

    private void answer() throws IOException {
        String question = question();
        if (!question.isEmpty() && !question.equals(answered)) {
            answered = question;
            String result = new Inspection(slot, question.endsWith(" redis")).of(manager);
            Report.replace(folder.resolve("inspection"), question + "\n" + result);
        }
    }

    private String question() throws IOException {
        Path file = Path.of(folder + ".inspect");
        try {
            return file.toFile().exists() ? Files.readString(file).strip() : "";
        } catch (NoSuchFileException withdrawn) {
            return "";
        }
    }
}
