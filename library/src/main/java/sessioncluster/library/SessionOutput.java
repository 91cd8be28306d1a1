package sessioncluster.library;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Serializes the objects of sessions, with names in the place of singletons. SessionInput reads them. */
class SessionOutput extends ObjectOutputStream {

    /** A field that serialization leaves out, although it has a value. */
    static final class Skipped {
        final Object owner;
        final Field field;
        // Null unless the value is a singleton.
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

    /** Lists the skipped fields of the objects since the last call, so that the reader can fill or check them. */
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

    /** Sees each object that is about to be copied, except strings. */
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

    /** A stream names only the fields that it has, but the next release must know which ones are new. */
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
        // Libraries restore their transient fields when they need them.
        boolean isApps = Modifier.isTransient(field.getModifiers()) ? code.isOwn(field.getDeclaringClass()) : shape.isOwn;
        if (name != null || isApps) {
            skipped.add(new Skipped(owner, field, name));
        }
    }
}
