package sessioncluster.library;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The kit's order (command) to move sessions into or out of Redis. The order is a file with the single line "PHASE
 * ATTEMPT SLOT_ID PORT SECRET [COOKIE]". Requests between the server's two JVMs (slots) are authenticated with the
 * secret, which only those JVMs and root can read.
 */
final class MoveOrder {
    // The HTTP header in which one JVM sends a command to the other JVM's MoveReceiver. The response carries the result
    // in the same header.
    static final String HEADER = "Session-Cluster-Move";
    static final String WITHDRAWN = "another run has cancelled the move";
    final String phase;
    // A unique name for this attempt. The result file repeats the name, so that the kit can match result and order.
    final String attempt;
    // The ID of the slot that must execute the order.
    final String slotId;
    // The port of the slot that stores its sessions in Redis.
    final int otherPort;
    final String secret;
    // The name of Spring Session's cookie; "" if the name is unknown.
    final String cookie;

    private MoveOrder(String[] words) {
        phase = words[0];
        attempt = words[1];
        slotId = words[2];
        otherPort = Integer.parseInt(words[3]);
        secret = words[4];
        cookie = words.length > 5 ? words[5] : "";
    }

    /** Returns the current order, or null if there is no order. */
    static MoveOrder read(Slot slot) throws IOException {
        Path file = slot.moveOrderFile().orElseThrow();
        try {
            return file.toFile().exists() ? new MoveOrder(Files.readString(file).strip().split(" ")) : null;
        } catch (NoSuchFileException withdrawn) {
            return null;
        }
    }

    /**
     * Returns the IDs of the sessions to move out of Redis. An ID maps to true if the kit's own test requests created
     * the session, and to false if a real visitor did.
     */
    static Map<String, Boolean> readSessionIds(Slot slot) throws IOException {
        Map<String, Boolean> isTestById = new LinkedHashMap<>();
        for (String line : Files.readAllLines(Path.of(slot.moveOrderFile().orElseThrow() + ".ids"))) {
            isTestById.put(line.split(" ")[0], line.endsWith(" test"));
        }
        return isTestById;
    }

    boolean isStillCurrent(Slot slot) throws IOException {
        MoveOrder latest = read(slot);
        return latest != null && latest.slotId.equals(slotId) && latest.phase.equals(phase);
    }

    boolean hasSecret(String given) {
        return MessageDigest.isEqual(given.getBytes(StandardCharsets.ISO_8859_1), secret.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Writes the result file for the kit (see library/README.md). An empty reason is left out. */
    void answer(Slot slot, long moved, long staying, String reason) throws IOException {
        String lines = "moved " + moved + "\nstaying " + staying + "\n" + (reason.isEmpty() ? "" : "stays " + reason + "\n");
        Report.replace(slot.runtimeFolder().orElseThrow().resolve("move"), attempt + "\n" + lines);
    }
}
