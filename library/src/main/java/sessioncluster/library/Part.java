package sessioncluster.library;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** An attribute in serialized form, or several that share an object, which must stay one object. */
final class Part {

    final List<String> names;
    final byte[] bytes;
    // Two parts with the same stamp have the same content.
    final long stamp;

    Part(List<String> names, byte[] bytes, long stamp) {
        this.names = names;
        this.bytes = bytes;
        this.stamp = stamp;
    }

    /** Adds the attributes to `values`; returns the skipped fields that the app must restore. */
    List<SessionOutput.Skipped> unpack(Slot slot, ClassLoader classes, Map<String, Object> values) throws IOException {
        SessionInput stream = new SessionInput(new ByteArrayInputStream(bytes), slot, classes);
        try {
            Object[] read = new Object[names.size()];
            for (int index = 0; index < read.length; index++) {
                read[index] = stream.readObject();
            }
            List<SessionOutput.Skipped> skipped = stream.readSkipped();
            for (int index = 0; index < read.length; index++) {
                values.put(names.get(index), read[index]);
            }
            return skipped;
        } catch (IOException | ClassNotFoundException | RuntimeException | LinkageError | StackOverflowError failure) {
            throw stream.obstacleBehind(failure);
        }
    }
}
