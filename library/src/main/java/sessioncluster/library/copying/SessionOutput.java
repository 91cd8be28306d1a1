package sessioncluster.library.copying;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.io.ObjectStreamField;
import java.io.OutputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Serializes a session's objects, to be read by SessionInput in another JVM. This class extends Java serialization in
 * two ways.
 *
 * <p>First, a singleton, such as a Spring bean, is written as a name, so that the other JVM uses its own instance and
 * not a copy. Second, the stream lists the fields that Java doesn't serialize, so that the other JVM can detect lost
 * data.
 */
public class SessionOutput extends ObjectOutputStream {

    /**
     * A field of the object `owner` that has a value, but that Java doesn't serialize. The field is either transient,
     * or declared in a superclass that isn't Serializable.
     */
    public static final class Skipped {
        final Object owner;
        final Field field;
        // If the field refers to a singleton, the name by which the other JVM looks that singleton up; otherwise null.
        final Singletons.Name singleton;

        Skipped(Object owner, Field field, Singletons.Name singleton) {
            this.owner = owner;
            this.field = field;
            this.singleton = singleton;
        }
    }

    private final CopyContext copying;
    private List<Skipped> skipped = new ArrayList<>();

    public SessionOutput(OutputStream sink, CopyContext copying) throws IOException {
        super(sink);
        this.copying = copying;
        enableReplaceObject(true);
    }

    /**
     * Appends the list of Skipped fields to the stream, and returns the list. The list covers the objects that were
     * serialized since the previous call.
     *
     * <p>If such a field referred to a singleton, SessionInput sets the field again. For any other field, SessionInput
     * checks that the app's own code has restored a value during deserialization.
     */
    public List<Skipped> writeSkipped() throws IOException {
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

    /** Lets a subclass inspect each object just before it is serialized. Not called for strings and singletons. */
    void meet(Object object, Shape shape) throws IOException {
    }

    @Override
    protected Object replaceObject(Object object) throws IOException {
        if (object instanceof String || object instanceof Singletons.Name) {
            return object;
        }
        Shape shape = copying.code.shapeOf(object.getClass());
        Singletons.Name name = copying.singletons.nameOf(object, shape);
        if (name != null) {
            return name;
        }
        meet(object, shape);
        if (!(object instanceof Enum)) {
            shape.skipped.forEach(field -> recordSkippedIfSet(object, field, shape));
        }
        return object;
    }

    /**
     * Writes the names of all fields of an app class. The next release compares these names with its own version of the
     * class, to find newly added fields. Java's class descriptor isn't enough, because it omits transient fields.
     */
    @Override
    protected void annotateClass(Class<?> type) throws IOException {
        if (copying.code.isOwn(type)) {
            writeUTF(Shape.declaredFields(type).stream().map(Field::getName).collect(Collectors.joining(" ")));
        }
    }

    /**
     * Writes the descriptor of Singletons.Name as Java would, but with the class name that released JVMs know. The Java
     * Object Serialization Specification defines the format, in section 6.4.
     */
    @Override
    protected void writeClassDescriptor(ObjectStreamClass descriptor) throws IOException {
        if (descriptor.forClass() != Singletons.Name.class) {
            super.writeClassDescriptor(descriptor);
            return;
        }
        writeUTF(Singletons.Name.STORED_CLASS);
        writeLong(descriptor.getSerialVersionUID());
        writeByte(SC_SERIALIZABLE);
        writeShort(descriptor.getFields().length);
        for (ObjectStreamField field : descriptor.getFields()) {
            writeByte(field.getTypeCode());
            writeUTF(field.getName());
            writeObject(field.getTypeString());
        }
    }

    private void recordSkippedIfSet(Object owner, Field field, Shape shape) {
        Object value = Shape.read(field, owner);
        if (Shape.isDefault(field, value)) {
            return;
        }
        Singletons.Name name = copying.singletons.nameOf(value, copying.code.shapeOf(value.getClass()));
        // Record the app's fields. Third-party classes are assumed to restore their skipped fields themselves.
        // But always record a field that refers to a singleton, because SessionInput can set that field again.
        boolean isAppField = Modifier.isTransient(field.getModifiers()) ? copying.code.isOwn(field.getDeclaringClass()) : shape.isOwn;
        if (name != null || isAppField) {
            skipped.add(new Skipped(owner, field, name));
        }
    }
}
