package sessioncluster.library.swap;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.PackedAttributes;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.copying.SessionInput;
import sessioncluster.library.copying.Snapshot;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.support.Types;

/** A session on its way between Tomcat's memory and Redis. */
final class MovingSession {
    final String id;
    final long created;
    final long lastUsed;
    final int timeout;
    final Map<String, Object> attributes;

    MovingSession(String id, long created, long lastUsed, int timeout, Map<String, Object> attributes) {
        this.id = id;
        this.created = created;
        this.lastUsed = lastUsed;
        this.timeout = timeout;
        this.attributes = attributes;
    }

    static MovingSession of(StandardSession session) {
        return new MovingSession(session.getIdInternal(), session.getCreationTimeInternal(), lastUseOf(session),
                session.getMaxInactiveInterval(), Packing.attributesOf(session));
    }

    /** Serializes a session, so that another JVM can load it with `read`. */
    static byte[] pack(StandardSession session, Packing packing) throws IOException {
        ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        DataOutputStream data = new DataOutputStream(buffer);
        data.writeUTF(session.getIdInternal());
        data.writeLong(lastUseOf(session));
        Snapshot snapshot = new Snapshot(0, session.getCreationTimeInternal(), session.getMaxInactiveInterval(), false, "");
        snapshot.parts.addAll(packing.parts);
        snapshot.write(data);
        return buffer.toByteArray();
    }

    /** Deserializes the output of `pack`. Throws an Obstacle if this release can't load the session. */
    static MovingSession read(InputStream source, TomcatSessions tomcat) throws IOException {
        DataInputStream data = new DataInputStream(source);
        String id = data.readUTF();
        long lastUsed = data.readLong();
        Snapshot snapshot = Snapshot.read(data);
        Map<String, Object> attributes = new TreeMap<>();
        for (PackedAttributes part : snapshot.parts) {
            // `unpack` fills `attributes`, and returns the fields whose values were lost in serialization, such as
            // transient fields. Refuse the session if any of these fields is still unset.
            // Under Tomcat, an app can refill such fields in an HttpSessionActivationListener. Spring Session never
            // calls these listeners, so this check doesn't call them either.
            SessionInput.requireRestored(part.unpack(tomcat.copying, tomcat.classLoader(), attributes));
        }
        return new MovingSession(id, snapshot.created, lastUsed, snapshot.timeout, attributes);
    }

    /**
     * Returns an equivalent Tomcat session, not yet added to the manager. The app's listeners aren't notified, because
     * the session isn't new.
     */
    StandardSession toTomcat(TomcatSessions tomcat) {
        StandardSession session = (StandardSession) tomcat.manager.createEmptySession();
        session.setValid(true);
        session.setCreationTime(created);
        // Set the fields directly. Tomcat's setId would add the session to the manager, and StandardSession has no
        // setter for the time of the last access.
        Types.setField(session, "id", id);
        Types.setField(session, "thisAccessedTime", lastUsed);
        Types.setField(session, "lastAccessedTime", lastUsed);
        attributes.forEach((name, value) -> session.setAttribute(name, value, false));
        session.setMaxInactiveInterval(timeout);
        return session;
    }

    boolean hasExpired() {
        return timeout > 0 && System.currentTimeMillis() - lastUsed >= TimeUnit.SECONDS.toMillis(timeout);
    }

    private static long lastUseOf(StandardSession session) {
        return System.currentTimeMillis() - session.getIdleTimeInternal();
    }
}
