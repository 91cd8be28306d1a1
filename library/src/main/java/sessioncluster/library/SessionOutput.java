package sessioncluster.library;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Serializes session objects for SessionInput. Singletons, such as beans, are written as names and not copied. */
class SessionOutput extends ObjectOutputStream {

    /** A field that serialization leaves out, although it has a value. */
    static final class Skipped {
        final Object owner;
        final Field field;
        // The name of the field's value if that value is a singleton; otherwise null.
        final Singletons.Name singleton;

        Skipped(Object owner, Field field, Singletons.Name singleton) {
            this.owner = owner;
            this.field = field;
            this.singleton = singleton;
        }
    }

    private final AppCode code;
    private final Singletons singletons;
    private List<Skipped> skipped = new ArrayList<>();

    SessionOutput(OutputStream sink, Slot slot) throws IOException {
        super(sink);
        code = slot.code;
        singletons = slot.singletons;
        enableReplaceObject(true);
    }

    /** Writes and returns the fields skipped since the last call, so that SessionInput can set or check them. */
    List<Skipped> writeSkipped() throws IOException {
        List<Skipped> written = skipped;
        skipped = new ArrayList<>();
        writeInt(written.size());
        for (Skipped each : written) {
            writeObject(each.owner);
            writeUTF(each.field.getDeclaringClass().getName());
            writeUTF(each.field.getName());
            writeObject(each.singleton);
        }
        flush();
        return written;
    }

    /** A hook that is called for each object that is about to be serialized, except strings and singletons. */
    void meet(Object object, Shape shape) throws IOException {
    }

    @Override
    protected Object replaceObject(Object object) throws IOException {
        if (object instanceof String || object instanceof Singletons.Name) {
            return object;
        }
        Shape shape = code.shapeOf(object.getClass());
        Singletons.Name name = singletons.nameOf(object, shape);
        if (name != null) {
            return name;
        }
        meet(object, shape);
        if (!(object instanceof Enum)) {
            shape.skipped.forEach(field -> noteIfSet(object, field, shape));
        }
        return object;
    }

    /**
     * Writes all field names of an app class, so that the next release can tell which fields are new. Java's class
     * descriptor lists only the serialized fields.
     */
    @Override
    protected void annotateClass(Class<?> type) throws IOException {
        if (code.isOwn(type)) {
            writeUTF(Shape.declaredFields(type).stream().map(Field::getName).collect(Collectors.joining(" ")));
        }
    }

    private void noteIfSet(Object owner, Field field, Shape shape) {
        Object value = Shape.read(field, owner);
        if (Shape.isDefault(field, value)) {
            return;
        }
        Singletons.Name name = singletons.nameOf(value, code.shapeOf(value.getClass()));
        // Only the app's fields need a check, because third-party classes restore their transient fields on demand.
        boolean isApps = Modifier.isTransient(field.getModifiers()) ? code.isOwn(field.getDeclaringClass()) : shape.isOwn;
        if (name != null || isApps) {
            skipped.add(new Skipped(owner, field, name));
        }
    }
}
