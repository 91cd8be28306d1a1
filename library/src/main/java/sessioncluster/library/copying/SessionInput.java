package sessioncluster.library.copying;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.springframework.core.ConfigurableObjectInputStream;
import org.springframework.util.ReflectionUtils;

/**
 * Deserializes what SessionOutput has written. The stream has only a name for each singleton, such as a Spring bean,
 * and this class replaces the name with this JVM's instance.
 */
public final class SessionInput extends ConfigurableObjectInputStream {

    private static final Set<String> INJECTION_ANNOTATIONS = Set.of("Autowired", "Inject", "Resource", "Value", "PersistenceContext");

    private final CopyContext copying;
    private final ClassLoader classes;
    private String lastClass = "of an attribute";

    public SessionInput(InputStream source, CopyContext copying, ClassLoader classes) throws IOException {
        super(source, classes);
        this.copying = copying;
        this.classes = classes;
        enableResolveObject(true);
    }

    /**
     * Reads SessionOutput's list of the fields that Java didn't serialize, such as transient fields. A field that
     * referred to a singleton is set to this JVM's instance. The values of the remaining fields are lost unless the app
     * restores them. Returns these remaining fields, for requireRestored to check.
     */
    public List<SessionOutput.Skipped> readSkipped() throws IOException, ClassNotFoundException {
        List<SessionOutput.Skipped> others = new ArrayList<>();
        for (int left = readInt(); left > 0; left--) {
            Object owner = readObject();
            String type = readUTF();
            String name = readUTF();
            Object singleton = readObject();
            // The loop may find no matching field: this release may have removed the field, or readResolve may have
            // replaced `owner` with null or with an object of another class.
            for (Field field : owner == null ? List.<Field>of() : copying.code.shapeOf(owner.getClass()).skipped) {
                if (!field.getName().equals(name) || !field.getDeclaringClass().getName().equals(type)) {
                    continue;
                }
                if (singleton == null) {
                    others.add(new SessionOutput.Skipped(owner, field, null));
                } else if (Shape.read(field, owner) == null) {
                    ReflectionUtils.setField(field, owner, singleton);
                }
            }
        }
        return others;
    }

    /** Throws if a skipped field is still unset. Call this after the activation listeners, which may set the field. */
    public static void requireRestored(List<SessionOutput.Skipped> fields) throws Obstacle {
        for (SessionOutput.Skipped each : fields) {
            if (Shape.isDefault(each.field, Shape.read(each.field, each.owner))) {
                boolean isTransient = Modifier.isTransient(each.field.getModifiers());
                throw isTransient ? Obstacle.transientValue(each.field) : Obstacle.inheritedValue(each.field);
            }
        }
    }

    /**
     * Converts a deserialization failure to an Obstacle, the exception that explains why a session can't be moved. The
     * Obstacle names the class at fault. It omits the original message, which may contain a visitor's data.
     */
    public Obstacle obstacleBehind(Throwable failure) {
        if (failure instanceof Obstacle) {
            return (Obstacle) failure;
        }
        String changed = failure instanceof InvalidClassException ? ((InvalidClassException) failure).classname : null;
        String missing = failure instanceof ClassNotFoundException ? failure.getMessage() : null;
        return Obstacle.unreadable(changed != null ? changed : missing != null ? missing : lastClass);
    }

    @Override
    protected Object resolveObject(Object object) throws IOException {
        return object instanceof Singletons.Name ? copying.singletons.find((Singletons.Name) object, classes) : object;
    }

    @Override
    protected Class<?> resolveClass(ObjectStreamClass stored) throws IOException, ClassNotFoundException {
        if (stored.getName().equals(Singletons.Name.STORED_CLASS)) {
            return Singletons.Name.class;
        }
        Class<?> type = super.resolveClass(stored);
        if (!AppCode.isJdk(type)) {
            lastClass = type.getName();
        }
        if (copying.code.isOwn(type)) {
            requireSameVersion(stored, type);
            requireNoEmptyField(type);
        }
        return type;
    }

    private static void requireSameVersion(ObjectStreamClass stored, Class<?> type) throws Obstacle {
        ObjectStreamClass own = ObjectStreamClass.lookup(type);
        // Java ignores the serialVersionUID of a record.
        boolean isRecord = type.getSuperclass() != null && type.getSuperclass().getName().equals("java.lang.Record");
        if (own != null && !isRecord && own.getSerialVersionUID() != stored.getSerialVersionUID()) {
            throw Obstacle.otherVersion(type.getName(), stored.getSerialVersionUID());
        }
    }

    /**
     * Throws if this release has added a final or injected field to the class. The field would stay unset, because
     * deserialization runs neither the constructor nor Spring's injection.
     */
    private void requireNoEmptyField(Class<?> type) throws IOException {
        List<String> known;
        try {
            known = List.of(readUTF().split(" "));
        } catch (EOFException savedByTomcat) {
            return;
        }
        for (Field field : Shape.declaredFields(type)) {
            boolean isNew = !known.contains(field.getName()) && !Modifier.isStatic(field.getModifiers());
            if (isNew && isFinalOrInjected(field) && !type.isEnum() && !hasCustomDeserialization(type)) {
                throw Obstacle.newField(field);
            }
        }
    }

    static boolean isFinalOrInjected(Field field) {
        return Modifier.isFinal(field.getModifiers())
                || Arrays.stream(field.getAnnotations()).anyMatch(each -> INJECTION_ANNOTATIONS.contains(each.annotationType().getSimpleName()));
    }

    private static boolean hasCustomDeserialization(Class<?> type) {
        return ReflectionUtils.findMethod(type, "readObject", ObjectInputStream.class) != null
                || ReflectionUtils.findMethod(type, "readResolve") != null;
    }
}
