package sessioncluster.library;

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

/** What a class means for a copy of its objects. */
final class Shape {

    private static final Pattern READ_ONLY = Pattern.compile("Immutable|Unmodifiable|\\$Empty|\\$Singleton");

    // It is the app's, or extends a class of the app.
    final boolean isOwn;
    // A class of the app with a field that can change.
    final boolean isMutable;
    // A collection, array or counter of the JDK that can change.
    final boolean isContainer;
    // Nobody can tell it from a copy. Date and the like can change, and are Cloneable.
    final boolean isValue;
    // Serializing it may hold a lock that the app uses too.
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
            boolean isApps = isAppClass.test(each);
            own |= isApps;
            mutable |= addFieldsOf(each, isApps);
            wicket |= each.getName().equals("org.apache.wicket.Session");
            locks |= writesItself(each);
        }
        isOwn = own;
        isMutable = mutable && !Enum.class.isAssignableFrom(type);
        isWicketSession = wicket;
        mayLock = locks;
        isContainer = isContainer(type);
        isValue = Enum.class.isAssignableFrom(type) || (AppCode.isJdk(type) && !isContainer && !Cloneable.class.isAssignableFrom(type));
        boolean isHibernates = type.getName().startsWith("org.hibernate.");
        loadsWithoutTransaction = isHibernates ? accessible(type, "allowLoadOutsideTransaction") : null;
        isInitialized = isHibernates ? accessible(type, "initialized") : null;
    }

    /** Hibernate finds its session factory by a random ID. Without that setting, no JVM can load the rest. */
    boolean isLoadedLater(Object object) {
        return loadsWithoutTransaction != null && Boolean.TRUE.equals(read(loadsWithoutTransaction, object))
                && (isInitialized == null || Boolean.FALSE.equals(read(isInitialized, object)));
    }

    static Object read(Field field, Object owner) {
        return ReflectionUtils.getField(field, owner);
    }

    /** Returns whether a field has what it gets in a new object, before any constructor. */
    static boolean isDefault(Field field, Object value) {
        return value == null || (field.getType().isPrimitive() && (Boolean.FALSE.equals(value)
                || Character.valueOf('\0').equals(value) || (value instanceof Number && ((Number) value).doubleValue() == 0)));
    }

    /** Leaves out what compilers and enhancers add. */
    static List<Field> declaredFields(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        try {
            fields.addAll(List.of(type.getDeclaredFields()));
        } catch (LinkageError optionalDependency) {
            // Such a class can't be serialized either.
        }
        fields.removeIf(field -> field.isSynthetic() || field.getName().contains("$") || !field.trySetAccessible());
        return fields;
    }

    /** Returns whether the app can change one of them. */
    private boolean addFieldsOf(Class<?> type, boolean isApps) {
        boolean mutable = false;
        for (Field field : declaredFields(type)) {
            int modifiers = field.getModifiers();
            boolean isAppsReference = isApps && !field.getType().isPrimitive();
            if (Modifier.isStatic(modifiers)) {
                if (isAppsReference && Modifier.isFinal(modifiers)) {
                    constants.add(field);
                }
            } else if (Modifier.isTransient(modifiers) || !Serializable.class.isAssignableFrom(type)) {
                skipped.add(field);
            } else {
                mutable |= isApps && !Modifier.isFinal(modifiers);
                if (isAppsReference) {
                    references.add(field);
                }
            }
        }
        return mutable;
    }

    private static boolean writesItself(Class<?> type) {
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
