package sessioncluster.library.copying;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * One or more attributes of a session, in serialized form. Attributes that refer to the same object are serialized
 * together as one part, so that they still share the object after deserialization.
 */
public final class PackedAttributes {

    public final List<String> names;
    public final byte[] bytes;
    // A checksum or version number that is used to detect changes. If the stamp is unchanged, so is the content.
    public final long stamp;

    public PackedAttributes(List<String> names, byte[] bytes, long stamp) {
        this.names = names;
        this.bytes = bytes;
        this.stamp = stamp;
    }

    /**
     * Deserializes the attributes into `values`. Returns the fields that were not serialized, such as transient fields,
     * so that the caller can check whether the app has restored their values.
     */
    public List<SessionOutput.Skipped> unpack(CopyContext copying, ClassLoader classes, Map<String, Object> values) throws IOException {
        SessionInput stream = new SessionInput(new ByteArrayInputStream(bytes), copying, classes);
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
