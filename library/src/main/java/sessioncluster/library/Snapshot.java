package sessioncluster.library;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.catalina.util.CustomObjectInputStream;

/** The content of a session's file. The attributes are in one stream, so objects that they share stay shared. */
final class Snapshot {

    /** Names a class, and nothing that a visitor has stored. */
    static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1;

        UnreadableException(String type) {
            super(cannotLoad(type));
        }
    }

    final long version;
    final long created;
    // The version in which each attribute last changed.
    final Map<String, Long> stamps = new HashMap<>();
    // Lacks the attributes that the writer couldn't serialize, and those whose class the reader doesn't have.
    final Map<String, Object> values = new HashMap<>();
    Optional<String> problem = Optional.empty();

    Snapshot(long version, long created) {
        this.version = version;
        this.created = created;
    }

    static Snapshot read(InputStream file, ClassLoader classes) throws IOException {
        DataInputStream head = new DataInputStream(file);
        Snapshot snapshot = new Snapshot(head.readLong(), head.readLong());
        ObjectInputStream stream = new CustomObjectInputStream(file, classes);
        for (int left = stream.readInt(); left > 0; left--) {
            snapshot.readAttribute(stream);
        }
        return snapshot;
    }

    void write(OutputStream file) throws IOException {
        DataOutputStream head = new DataOutputStream(file);
        head.writeLong(version);
        head.writeLong(created);
        try (ObjectOutputStream stream = new ObjectOutputStream(file)) {
            stream.writeInt(stamps.size());
            for (Map.Entry<String, Long> stamp : stamps.entrySet()) {
                Object value = values.get(stamp.getKey());
                stream.writeUTF(stamp.getKey());
                stream.writeLong(stamp.getValue());
                stream.writeUTF(value == null ? "" : value.getClass().getName());
                stream.writeObject(value);
            }
        }
    }

    private void readAttribute(ObjectInputStream stream) throws IOException {
        String name = stream.readUTF();
        stamps.put(name, stream.readLong());
        String type = stream.readUTF();
        try {
            Optional.ofNullable(stream.readObject()).ifPresent(value -> values.put(name, value));
        } catch (ClassNotFoundException missing) {
            // The only failure after which the stream can go on.
            problem = Optional.of(cannotLoad(missing.getMessage()));
        } catch (InvalidClassException changed) {
            throw new UnreadableException(changed.classname == null ? type : changed.classname);
        } catch (IOException | RuntimeException | LinkageError | StackOverflowError failure) {
            throw new UnreadableException(type);
        }
    }

    private static String cannotLoad(String type) {
        return "the release cannot load the class " + type;
    }
}
