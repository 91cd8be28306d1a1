package sessioncluster.library.swap;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.TextFiles;

/**
 * The kit's order to move sessions into or out of Redis. The order is a file with the single line "PHASE ATTEMPT
 * SLOT_ID PORT SECRET [COOKIE]". Requests between the two slots are authenticated with the secret, which only those
 * slots and root can read.
 */
final class MoveOrder {
    // The HTTP header in which one JVM sends a command to the other JVM's MoveReceiver. The response carries the result
    // in the same header.
    static final String HEADER = "Session-Cluster-Move";
    final String phase;
    // A unique name for this attempt. The result file repeats the name, so that the kit can match result and order.
    final String attempt;
    // The ID of the slot that must execute the order.
    private final String slotId;
    // The port of the slot that stores its sessions in Redis.
    final int otherPort;
    final String secret;
    // The name of Spring Session's cookie; "" if the name is unknown.
    final String cookie;
    private final Slot slot;

    private MoveOrder(Slot slot, String[] words) {
        this.slot = slot;
        phase = words[0];
        attempt = words[1];
        slotId = words[2];
        otherPort = Integer.parseInt(words[3]);
        secret = words[4];
        cookie = words.length > 5 ? words[5] : "";
    }

    /** Returns the current order, or null if there is no order. */
    static MoveOrder read(Slot slot) throws IOException {
        String line = TextFiles.read(slot.moveOrderFile().orElseThrow());
        return line.isEmpty() ? null : new MoveOrder(slot, line.split(" "));
    }

    /** Returns the current order if this slot must execute it, and otherwise null. */
    static MoveOrder readOwn(Slot slot) throws IOException {
        MoveOrder order = read(slot);
        return order != null && order.slotId.equals(slot.ownId()) ? order : null;
    }

    /**
     * Returns the IDs of the sessions to move out of Redis. An ID maps to true if the kit's own test requests created
     * the session, and to false if a real visitor did.
     */
    Map<String, Boolean> readSessionIds() throws IOException {
        Map<String, Boolean> isTestById = new LinkedHashMap<>();
        for (String line : Files.readAllLines(Path.of(slot.moveOrderFile().orElseThrow() + ".ids"))) {
            isTestById.put(line.split(" ")[0], line.endsWith(" test"));
        }
        return isTestById;
    }

    boolean isStillCurrent() throws IOException {
        MoveOrder latest = read(slot);
        return latest != null && latest.slotId.equals(slotId) && latest.phase.equals(phase);
    }

    /** Writes the result file for the kit (see library/README.md). */
    void answer(long moved, long staying, Answer outcome) throws IOException {
        String lines = "moved " + moved + "\nstaying " + staying + "\n" + outcome.asLines("stays");
        TextFiles.replace(slot.runtimeFolder().orElseThrow().resolve("move"), attempt + "\n" + lines);
    }
}
