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

    enum Result { SAVEABLE, CHANGING, UNSAVEABLE, GIVEN_UP }

    interface Limit {
        /** Returns whether the trial may go on, now that it has met this many objects. */
        boolean allows(long objects);
    }

    private static final int ATTEMPTS = 3;

    private final CRC32 checksum = new CRC32();
    private final Limit limit;
    private ObjectOutputStream stream;
    private String culprit;
    private boolean hasGivenUp;

    Trial() {
        this(objects -> true);
    }

    Trial(Limit limit) {
        this.limit = limit;
    }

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
        for (int attempt = 0; attempt < ATTEMPTS && !hasGivenUp; attempt++) {
            try {
                write(value);
                return hasGivenUp ? Result.GIVEN_UP : Result.SAVEABLE;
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
        if (hasGivenUp) {
            return Result.GIVEN_UP;
        }
        return hasChanged ? Result.CHANGING : Result.UNSAVEABLE;
    }

    /** Describes the last value that was unsaveable. */
    String problem() {
        return "the class " + culprit + " cannot be serialized";
    }

    long checksum() {
        return checksum.getValue();
    }

    private void write(Object value) throws IOException {
        if (stream == null) {
            checksum.reset();
            stream = new LimitedStream();
        }
        stream.writeObject(value);
        stream.flush();
    }

    private final class LimitedStream extends ObjectOutputStream {
        private long objects;

        LimitedStream() throws IOException {
            super(new CheckedOutputStream(OutputStream.nullOutputStream(), checksum));
            enableReplaceObject(true);
        }

        @Override
        protected Object replaceObject(Object object) throws IOException {
            if (!limit.allows(++objects)) {
                hasGivenUp = true;
                throw new IOException("The trial has reached its limit");
            }
            return object;
        }
    }
}
