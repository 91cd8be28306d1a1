package sessioncluster.library.copying;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;

/** A serialized session with its metadata, as one JVM passes it to another in a file or a request. */
public final class Snapshot {

    // Identifies the file format. A restarted JVM may find files that a previous kit version wrote in another format,
    // and `read` rejects such files.
    private static final int FORMAT = 0x5343_0002;

    // A random number that changes whenever the session's file is rewritten. MovingSession, which uses no file, sets it
    // to 0.
    public final long version;
    public final long created;
    public final int timeout;
    public final boolean isTest;
    // The reason why the session can't move to another JVM, such as an attribute that isn't serializable. The value is
    // "" if the session can move.
    public final String obstacle;
    public final List<PackedAttributes> parts = new ArrayList<>();

    public Snapshot(long version, long created, int timeout, boolean isTest, String obstacle) {
        this.version = version;
        this.created = created;
        this.timeout = timeout;
        this.isTest = isTest;
        this.obstacle = obstacle;
    }

    public static Snapshot read(InputStream file) throws IOException {
        DataInputStream data = new DataInputStream(file);
        long version = data.readLong();
        if (data.readInt() != FORMAT) {
            throw new IOException("an earlier version of the kit has written the session");
        }
        Snapshot snapshot = new Snapshot(version, data.readLong(), data.readInt(), data.readBoolean(), data.readUTF());
        for (int parts = data.readInt(); parts > 0; parts--) {
            List<String> names = new ArrayList<>();
            for (int left = data.readInt(); left > 0; left--) {
                names.add(data.readUTF());
            }
            byte[] bytes = new byte[data.readInt()];
            data.readFully(bytes);
            snapshot.parts.add(new PackedAttributes(names, bytes, data.readLong()));
        }
        return snapshot;
    }

    public void write(OutputStream file) throws IOException {
        DataOutputStream data = new DataOutputStream(file);
        data.writeLong(version);
        data.writeInt(FORMAT);
        data.writeLong(created);
        data.writeInt(timeout);
        data.writeBoolean(isTest);
        data.writeUTF(obstacle);
        data.writeInt(parts.size());
        for (PackedAttributes part : parts) {
            data.writeInt(part.names.size());
            for (String name : part.names) {
                data.writeUTF(name);
            }
            data.writeInt(part.bytes.length);
            data.write(part.bytes);
            data.writeLong(part.stamp);
        }
    }
}
