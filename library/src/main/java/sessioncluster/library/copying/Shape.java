package sessioncluster.library.copying;

import java.io.Externalizable;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.springframework.util.ReflectionUtils;

/** The properties of a class that determine whether its instances can safely be copied by serialization. */
public final class Shape {

    private static final Pattern READ_ONLY = Pattern.compile("Immutable|Unmodifiable|\\$Empty|\\$Singleton");

    // Whether the class or one of its superclasses belongs to the app.
    final boolean isOwn;
    // Whether the class has a serialized, non-final field that the app declares.
    final boolean isMutable;
    // Whether the class is an object array, or a mutable JDK collection, string builder or counter.
    final boolean isContainer;
    // Whether instances are assumed to be immutable, such as an enum, a String or a LocalDate. The constructor takes
    // Cloneable as a sign that a JDK class is mutable. So this field is false for java.util.Date.
    final boolean isValue;
    // Whether serializing an instance may take a lock that the app also uses.
    final boolean mayLock;
    final boolean isWicketSession;
    // The fields that serialization leaves out: transient ones, and those of superclasses that aren't Serializable.
    final List<Field> skipped = new ArrayList<>();
    // The serialized fields of the app's classes that refer to objects.
    final List<Field> references = new ArrayList<>();
    // The static final fields of the app's classes that refer to objects.
    final List<Field> constants = new ArrayList<>();

    private final Field loadsWithoutTransaction;
    private final Field isInitialized;

    Shape(Class<?> type, Predicate<Class<?>> isAppClass) {
        boolean own = false;
        boolean mutable = false;
        boolean wicket = false;
        boolean locks = type.getName().startsWith("java.util.Collections$Synchronized");
        for (Class<?> each = type; each != null && !AppCode.isJdk(each); each = each.getSuperclass()) {
            boolean belongsToApp = isAppClass.test(each);
            own |= belongsToApp;
            mutable |= addFieldsOf(each, belongsToApp);
            wicket |= each.getName().equals("org.apache.wicket.Session");
            locks |= hasCustomSerialization(each);
        }
        isOwn = own;
        isMutable = mutable && !Enum.class.isAssignableFrom(type);
        isWicketSession = wicket;
        mayLock = locks;
        isContainer = isContainer(type);
        isValue = Enum.class.isAssignableFrom(type) || (AppCode.isJdk(type) && !isContainer && !Cloneable.class.isAssignableFrom(type));
        boolean isHibernateClass = type.getName().startsWith("org.hibernate.");
        loadsWithoutTransaction = isHibernateClass ? accessible(type, "allowLoadOutsideTransaction") : null;
        isInitialized = isHibernateClass ? accessible(type, "initialized") : null;
    }

    /**
     * Returns whether the object is an unloaded Hibernate proxy or collection that only this JVM can still load.
     *
     * <p>The property `hibernate.enable_lazy_load_no_trans` lets a lazy object load its data after the transaction has
     * ended. To load the data, the object looks up this JVM's SessionFactory by a random ID. If the object were copied
     * to another JVM, that lookup would fail.
     */
    boolean isLoadedLater(Object object) {
        return loadsWithoutTransaction != null && Boolean.TRUE.equals(read(loadsWithoutTransaction, object))
                && (isInitialized == null || Boolean.FALSE.equals(read(isInitialized, object)));
    }

    static Object read(Field field, Object owner) {
        return ReflectionUtils.getField(field, owner);
    }

    /** Returns whether the value is the default for the field's type: null, false or zero. */
    static boolean isDefault(Field field, Object value) {
        return value == null || (field.getType().isPrimitive() && (Boolean.FALSE.equals(value)
                || Character.valueOf('\0').equals(value) || (value instanceof Number && ((Number) value).doubleValue() == 0)));
    }

    /** Returns the class's accessible fields, except those that compilers and bytecode enhancers add. */
    static List<Field> declaredFields(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        try {
            fields.addAll(List.of(type.getDeclaredFields()));
        } catch (LinkageError optionalDependency) {
            // A field's type is missing from the class path, so the class can't be serialized anyway.
        }
        fields.removeIf(field -> field.isSynthetic() || field.getName().contains("$") || !field.trySetAccessible());
        return fields;
    }

    /**
     * Adds the class's fields to `constants`, `skipped` or `references`. Returns whether the class belongs to the app
     * and has a serialized field that isn't final.
     */
    private boolean addFieldsOf(Class<?> type, boolean belongsToApp) {
        boolean mutable = false;
        for (Field field : declaredFields(type)) {
            int modifiers = field.getModifiers();
            boolean isAppReference = belongsToApp && !field.getType().isPrimitive();
            if (Modifier.isStatic(modifiers)) {
                if (isAppReference && Modifier.isFinal(modifiers)) {
                    constants.add(field);
                }
            } else if (Modifier.isTransient(modifiers) || !Serializable.class.isAssignableFrom(type)) {
                skipped.add(field);
            } else {
                mutable |= belongsToApp && !Modifier.isFinal(modifiers);
                if (isAppReference) {
                    references.add(field);
                }
            }
        }
        return mutable;
    }

    private static boolean hasCustomSerialization(Class<?> type) {
        try {
            return Externalizable.class.isAssignableFrom(type) || type.getDeclaredMethod("writeObject", ObjectOutputStream.class) != null;
        } catch (NoSuchMethodException | LinkageError absent) {
            return false;
        }
    }

    private static boolean isContainer(Class<?> type) {
        if (type.isArray()) {
            return !type.getComponentType().isPrimitive();
        }
        boolean holdsState = Collection.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type)
                || Appendable.class.isAssignableFrom(type) || type.getName().startsWith("java.util.concurrent.");
        return AppCode.isJdk(type) && holdsState && !type.isEnum() && !READ_ONLY.matcher(type.getName()).find();
    }

    private static Field accessible(Class<?> type, String name) {
        Field field = ReflectionUtils.findField(type, name);
        return field != null && field.trySetAccessible() ? field : null;
    }
}
