package sessioncluster.library.copying;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import sessioncluster.library.support.Tasks;

/** Lists the objects that Java's serialization reaches from a value, and that may not survive in Redis. */
final class SerializedObjects extends ObjectOutputStream {
    final List<Object> singletons = new ArrayList<>();
    final List<Object> unserializable = new ArrayList<>();
    // Hibernate's lazy objects that only this JVM can load.
    final List<Object> unloaded = new ArrayList<>();
    // The app's objects with fields that serialization leaves out, such as transient fields.
    final List<Object> withSkippedFields = new ArrayList<>();

    private final CopyContext copying;
    private final Map<Object, Field> holders = new IdentityHashMap<>();

    private SerializedObjects(CopyContext copying) throws IOException {
        super(OutputStream.nullOutputStream());
        this.copying = copying;
        enableReplaceObject(true);
    }

    static SerializedObjects of(CopyContext copying, Object value) {
        try (SerializedObjects found = new SerializedObjects(copying)) {
            // If the app's writeObject fails, the lists stay incomplete. The real serializer then reports the failure.
            Tasks.attemptSilently(() -> found.writeObject(value));
            return found;
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    /** Describes the app's field that holds the object. Returns `otherwise` if there is no such field. */
    String placeOf(Object object, String otherwise) {
        return holders.containsKey(object) ? Packing.describe(holders.get(object)) : otherwise;
    }

    @Override
    protected Object replaceObject(Object object) {
        Shape shape = copying.code.shapeOf(object.getClass());
        if (copying.singletons.nameOf(object, shape) != null) {
            singletons.add(object);
            return null;
        }
        if (!(object instanceof Serializable)) {
            unserializable.add(object);
            return null;
        }
        if (shape.isLoadedLater(object)) {
            unloaded.add(object);
        }
        if (shape.isOwn && !shape.skipped.isEmpty() && !(object instanceof Enum)) {
            withSkippedFields.add(object);
        }
        shape.references.forEach(field -> holders.putIfAbsent(Shape.read(field, object), field));
        return object;
    }
}
