package sessioncluster.library;

import java.io.IOException;
import java.io.NotSerializableException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.Map;
import java.util.zip.CRC32;
import java.util.zip.CheckedOutputStream;
import org.apache.catalina.session.StandardSession;

/** Serializes attributes without keeping the result. Like Tomcat, one trial writes objects that they share once. */
final class Trial {

    enum Result { SAVEABLE, CHANGING, UNSAVEABLE }

    private static final int ATTEMPTS = 3;

    private final CRC32 checksum = new CRC32();
    private ObjectOutputStream stream;
    private String culprit;

    /** Returns the attributes that Tomcat is meant to save; none if the session has ended. */
    static Map<String, Object> attributesOf(StandardSession session) {
        Map<String, Object> attributes = new HashMap<>();
        try {
            for (String name : Collections.list(session.getAttributeNames())) {
                Object value = session.getAttribute(name);
                if (value != null && session.getManager().willAttributeDistribute(name, value)) {
                    attributes.put(name, value);
                }
            }
        } catch (IllegalStateException ended) {
            attributes.clear();
        }
        return attributes;
    }

    /** Requests may change the value meanwhile, so only a failure that repeats makes it unsaveable. */
    Result of(Object value) {
        culprit = value.getClass().getName();
        if (!(value instanceof Serializable)) {
            return Result.UNSAVEABLE;
        }
        boolean hasChanged = false;
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            try {
                write(value);
                return Result.SAVEABLE;
            } catch (IOException | RuntimeException | LinkageError | StackOverflowError failure) {
                // The stream would take what it has begun to write for written.
                stream = null;
                if (failure instanceof NotSerializableException && String.valueOf(failure.getMessage()).matches("\\w+[.]\\S+")) {
                    culprit = failure.getMessage();
                }
                hasChanged |= failure instanceof ConcurrentModificationException
                        || failure.getCause() instanceof ConcurrentModificationException;
            }
        }
        return hasChanged ? Result.CHANGING : Result.UNSAVEABLE;
    }

    /** Describes the last value that was unsaveable. */
    String problem() {
        return cannotSerialize(culprit);
    }

    static String cannotSerialize(String type) {
        return "the class " + type + " cannot be serialized";
    }

    long checksum() {
        return checksum.getValue();
    }

    private void write(Object value) throws IOException {
        if (stream == null) {
            checksum.reset();
            stream = new ObjectOutputStream(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
        }
        stream.writeObject(value);
        stream.flush();
    }
}
