package sessioncluster.library;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;

/** The kit's order for a move into Redis. Only the two slots can read it, so its secret lets them trust each other. */
final class MoveOrder {
    // Marks a request of the giver, and the receiver's answer.
    static final String HEADER = "Session-Cluster-Move";
    final String phase;
    // Differs for each attempt.
    final String attempt;
    final String giverId;
    final int receiverPort;
    final String secret;

    private MoveOrder(String[] words) {
        phase = words[0];
        attempt = words[1];
        giverId = words[2];
        receiverPort = Integer.parseInt(words[3]);
        secret = words[4];
    }

    /** Returns null if there is none. */
    static MoveOrder read(Slot slot) throws IOException {
        Path file = slot.moveOrderFile().orElseThrow();
        try {
            return file.toFile().exists() ? new MoveOrder(Files.readString(file).strip().split(" ")) : null;
        } catch (NoSuchFileException withdrawn) {
            return null;
        }
    }

    boolean hasSecret(String given) {
        return MessageDigest.isEqual(given.getBytes(StandardCharsets.ISO_8859_1), secret.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** README.md has the lines. An empty reason is left out. */
    void answer(Slot slot, long moved, long staying, String reason) throws IOException {
        String lines = "moved " + moved + "\nstaying " + staying + "\n" + (reason.isEmpty() ? "" : "stays " + reason + "\n");
        Report.replace(slot.runtimeFolder().orElseThrow().resolve("move"), attempt + "\n" + lines);
    }
}
