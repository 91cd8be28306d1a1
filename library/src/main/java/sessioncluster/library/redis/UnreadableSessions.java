package sessioncluster.library.redis;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.springframework.core.NestedExceptionUtils;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Decides about sessions in Redis that this release can't deserialize. Such a session ends if the kit has allowed that.
 * Otherwise its requests fail as they do without the library, and it stays in Redis for a rollback.
 */
final class UnreadableSessions {
    // In the kit's list, this stands for every fault in one slot.
    private static final String ANY = "*";
    private static final ThreadLocal<Reading> READING = new ThreadLocal<>();

    private final Slot slot;

    UnreadableSessions(Slot slot) {
        this.slot = slot;
    }

    /** Deserializes an attribute. An unreadable one is null if its session may end, or if a Reading will decide that. */
    Object attribute(Supplier<Object> deserialize) {
        try {
            return deserialize.get();
        } catch (RuntimeException failure) {
            // A full heap says nothing about the session.
            if (NestedExceptionUtils.getMostSpecificCause(failure) instanceof VirtualMachineError) {
                throw failure;
            }
            boolean mayEnd = reportUnlessListed(ReadFault.of(failure));
            Reading reading = READING.get();
            if (reading != null) {
                reading.failure = failure;
                reading.mayEnd |= mayEnd;
            } else if (!mayEnd) {
                throw failure;
            }
            return null;
        }
    }

    /** Tells the kit about a fault that its list doesn't name, and returns whether the session may end. */
    private boolean reportUnlessListed(String fault) {
        List<String> lines = allowed();
        if (lines.stream().anyMatch(line -> line.startsWith(fault + " "))) {
            return true;
        }
        slot.description.addUnreadable(fault);
        // A rehearsal must still see what this release can't read.
        return !CurrentRequest.isProbe() && !lines.isEmpty() && lines.contains(ANY + " " + slot.ownId());
    }

    private List<String> allowed() {
        Optional<Path> file = slot.unreadableList();
        try {
            return file.isEmpty() ? List.of() : TextFiles.read(file.get()).lines().collect(Collectors.toList());
        } catch (IOException failure) {
            Tasks.logOnce("cannot read which unreadable sessions may end: " + failure);
            return List.of();
        }
    }

    /** Repository calls for one session. They see all of its attributes, so that the kit learns of all faults at once. */
    static final class Reading {
        private RuntimeException failure;
        private boolean mayEnd;

        /** Throws if the session is unreadable, and must not end. */
        <T> T during(Supplier<T> call) {
            Reading outer = READING.get();
            READING.set(this);
            T result;
            try {
                result = call.get();
            } finally {
                READING.set(outer);
            }
            if (failure != null && !mayEnd) {
                throw failure;
            }
            return result;
        }

        boolean mustEnd() {
            return mayEnd;
        }
    }
}
