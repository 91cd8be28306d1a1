package sessioncluster.library.copying;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.ConfigurableObjectInputStream;
import sessioncluster.library.support.Tasks;

/**
 * Tests whether session attributes would survive being stored in Redis. The test serializes and deserializes each
 * attribute separately, as Spring Session does, and compares the copy with the original. Both the swap and the command
 * `check` use this test, and print its advice.
 *
 * <p>A session may fail this test even though the kit can move it from one JVM's memory to another's. For example, an
 * attribute may refer to a Spring bean that isn't serializable. For a move between JVMs, SessionOutput writes only the
 * bean's name. Spring Session tries to serialize the bean itself, and fails.
 */
public final class RoundTrip {
    /** Serializes a value, and reads it again. */
    public interface Serializer {
        Object copy(Object value) throws IOException, ClassNotFoundException;
    }

    private static final class Witness implements Serializable {
        private static final long serialVersionUID = 1;

        boolean isWritten;

        private void writeObject(ObjectOutputStream stream) throws IOException {
            isWritten = true;
            stream.defaultWriteObject();
        }
    }

    /** Has a public field, because JSON serializers reject an empty class. */
    public static final class NotSerializable {
        public String text = "";
    }

    public final boolean usesJava;

    private final CopyContext copying;
    private final Serializer serializer;
    private final Obstacle.Remedy remedy;

    public RoundTrip(CopyContext copying, Serializer serializer, boolean usesJava, String serializerName) {
        this.copying = copying;
        this.serializer = serializer;
        this.usesJava = usesJava;
        remedy = usesJava ? Obstacle.FOR_JAVA : new Obstacle.Remedy("Configure the app's " + serializerName + " for that class", false);
    }

    /**
     * Returns a RoundTrip that uses Java serialization, Spring Session's default. A JVM with in-memory sessions has to
     * assume this default, because it doesn't know which serializer the app will use with Redis.
     */
    public static RoundTrip byJava(CopyContext copying, ClassLoader classes) {
        return new RoundTrip(copying, value -> {
            ByteArrayOutputStream buffer = new ByteArrayOutputStream();
            try (ObjectOutputStream out = new ObjectOutputStream(buffer)) {
                out.writeObject(value);
            }
            return new ConfigurableObjectInputStream(new ByteArrayInputStream(buffer.toByteArray()), classes).readObject();
        }, true, "");
    }

    /**
     * Returns whether the serializer depends on Java's serialization. The test goes by behaviour, so that it also
     * recognizes a serializer that compresses or encrypts the output of Java's.
     */
    public static boolean usesJava(Serializer serializer) {
        Witness witness = new Witness();
        Tasks.attemptSilently(() -> serializer.copy(witness));
        return witness.isWritten && !Tasks.attemptSilently(() -> serializer.copy(new NotSerializable()));
    }

    /** Throws if Redis can't keep an attribute intact. A certain fault takes precedence over one that may be harmless. */
    public void require(Map<String, Object> attributes) throws Obstacle {
        copying.singletons.update();
        Obstacle doubt = null;
        for (Map.Entry<String, Object> each : attributes.entrySet()) {
            try {
                requireIntact(each.getValue(), Packing.describe(each.getKey()));
            } catch (Obstacle found) {
                if (!found.mayBeHarmless) {
                    throw found;
                }
                doubt = doubt == null ? found : doubt;
            }
        }
        if (doubt != null) {
            throw doubt;
        }
    }

    private void requireIntact(Object value, String place) throws Obstacle {
        Object copy;
        try {
            copy = copyOf(value, place);
        } catch (Obstacle failure) {
            throw usesJava ? culpritIn(value, place).orElse(failure) : failure;
        }
        if (usesJava) {
            requireNothingSkipped(value, place);
        }
        compare(value, copy, place, Collections.newSetFromMap(new IdentityHashMap<>()));
    }

    /** Finds the object on which Java's serialization has failed. A singleton comes first, because its remedy differs. */
    private Optional<Obstacle> culpritIn(Object value, String place) {
        SerializedObjects found = SerializedObjects.of(copying, value);
        return found.singletons.stream().filter(each -> !Tasks.attemptSilently(() -> serializer.copy(each))).findFirst()
                .map(each -> Obstacle.unstorableSingleton(nameOf(each).text, each.getClass().getName(), found.placeOf(each, place)))
                .or(() -> found.unserializable.stream().findFirst()
                        .map(each -> Obstacle.notForRedis(each.getClass().getName(), found.placeOf(each, place), remedy)));
    }

    /** Throws if Java's serialization silently loses something. Unlike `compare`, this looks into sets and third-party objects. */
    private void requireNothingSkipped(Object value, String place) throws Obstacle {
        SerializedObjects found = SerializedObjects.of(copying, value);
        if (!found.unloaded.isEmpty()) {
            throw Obstacle.unloadedEntity(found.placeOf(found.unloaded.get(0), place));
        }
        if (found.withSkippedFields.isEmpty()) {
            return;
        }
        // Copy the value and these objects in one stream, which pairs each object with its copy.
        Object[] copies = (Object[]) copyOf(new Object[] {value, found.withSkippedFields.toArray()}, place);
        Iterator<?> copiedObjects = elementsOf(copies[1]).iterator();
        for (Object original : found.withSkippedFields) {
            requireSkippedFields(original, copiedObjects.next());
        }
    }

    private void requireSkippedFields(Object original, Object copy) throws Obstacle {
        if (copy == null || copy.getClass() != original.getClass()) {
            return;
        }
        for (Field field : copying.code.shapeOf(original.getClass()).skipped) {
            if (!copying.code.isOwn(field.getDeclaringClass())) {
                continue;
            }
            Object value = Shape.read(field, original);
            Object copied = Shape.read(field, copy);
            boolean isLost = !Shape.isDefault(field, value) && Shape.isDefault(field, copied);
            requireSingleton(field, value, copied);
            if (Modifier.isTransient(field.getModifiers())) {
                if (isLost) {
                    throw Obstacle.transientValue(field);
                }
            } else if (isLost || (Packing.isData(value) && !value.equals(copied))) {
                throw Obstacle.inheritedValue(field);
            }
        }
    }

    /** Throws if the field has lost a singleton, such as an injected bean. Spring injects nothing into a copy. */
    private void requireSingleton(Field field, Object value, Object copied) throws Obstacle {
        if (value != null && copied == null && nameOf(value) != null) {
            throw Obstacle.lostSingleton(nameOf(value).text, value.getClass().getName(), field);
        }
    }

    private Singletons.Name nameOf(Object object) {
        return copying.singletons.nameOf(object, copying.code.shapeOf(object.getClass()));
    }

    private Object copyOf(Object value, String place) throws Obstacle {
        try {
            return serializer.copy(value);
        } catch (IOException | ClassNotFoundException | RuntimeException | LinkageError | StackOverflowError failure) {
            // Leave the failure's message out of the obstacle's, because it may contain a visitor's data.
            throw (Obstacle) Obstacle.notForRedis(value.getClass().getName(), place, remedy).initCause(failure);
        }
    }

    /**
     * Throws if the copy differs from the original. It recurses into maps, lists, arrays and the app's classes. For
     * third-party classes, it only checks the type.
     */
    private void compare(Object original, Object copy, String place, Set<Object> seen) throws Obstacle {
        boolean isPlain = original instanceof Number || original instanceof String || original instanceof Boolean;
        // Skip Hibernate's collections, because reading a lazy one would fail or query the database.
        if (original == null || original.getClass().getName().startsWith("org.hibernate.") || !(isPlain || seen.add(original))) {
            return;
        }
        // A JSON serializer without type information reads objects as maps.
        if (copy instanceof Map && !(original instanceof Map)) {
            throw Obstacle.notForRedis(original.getClass().getName(), place, remedy);
        }
        if (!hasSameType(original, copy) || sizeOf(original) != sizeOf(copy) || (isPlain && differsAsText(original, copy))) {
            throw changed(original, place);
        }
        if (copy instanceof Advised) {
            requireAdvice((Advised) copy, place);
        } else if (original instanceof Map) {
            for (Map.Entry<?, ?> entry : ((Map<?, ?>) original).entrySet()) {
                // Check that the copy has the same keys. A JSON serializer, for example, turns Long keys into strings.
                // Only Comparable keys of JDK classes are checked. Other keys may not override `equals`, so the lookup
                // would fail even in a correct copy.
                Object key = entry.getKey();
                if (!(key instanceof Comparable && AppCode.isJdk(key.getClass()))) {
                    continue;
                }
                if (!hasKey((Map<?, ?>) copy, key)) {
                    throw changed(key, place);
                }
                compare(entry.getValue(), ((Map<?, ?>) copy).get(key), place, seen);
            }
        } else if (original instanceof List || original instanceof Object[]) {
            Iterator<?> copies = elementsOf(copy).iterator();
            for (Object element : elementsOf(original)) {
                compare(element, copies.next(), place, seen);
            }
        } else if (copying.code.shapeOf(original.getClass()).isOwn && original.getClass() == copy.getClass() && !(original instanceof Enum)) {
            compareFields(original, copy, seen);
        }
    }

    /**
     * Throws if the copy of an AOP proxy has lost its advice. For example, the proxy that Spring creates for a bean
     * with @Transactional can be serialized without an error, but every method call on the deserialized proxy fails.
     */
    private static void requireAdvice(Advised copy, String place) throws Obstacle {
        try {
            Arrays.stream(copy.getAdvisors()).forEach(Advisor::getAdvice);
        } catch (IllegalStateException lost) {
            throw Obstacle.proxyWithoutAdvice(AopUtils.getTargetClass(copy).getName(), place);
        }
    }

    private void compareFields(Object original, Object copy, Set<Object> seen) throws Obstacle {
        for (Class<?> type = original.getClass(); type != null; type = type.getSuperclass()) {
            if (!copying.code.isOwn(type)) {
                continue;
            }
            for (Field field : Shape.declaredFields(type)) {
                if (Modifier.isStatic(field.getModifiers())) {
                    continue;
                }
                Object value = Shape.read(field, original);
                Object copied = Shape.read(field, copy);
                requireSingleton(field, value, copied);
                if (!Modifier.isTransient(field.getModifiers())) {
                    compare(value, copied, Packing.describe(field), seen);
                } else if (!Shape.isDefault(field, value) && Shape.isDefault(field, copied)) {
                    // Only Java's serialization calls readObject, so another serializer needs another remedy.
                    throw usesJava ? Obstacle.transientValue(field) : changed(value, Packing.describe(field));
                }
            }
        }
    }

    private Obstacle changed(Object value, String place) {
        return Obstacle.changedByRedis(value.getClass().getName(), place, usesJava ? Obstacle.FOR_JAVA_IF_CHANGED : remedy);
    }

    private static boolean hasSameType(Object original, Object copy) {
        // A serializer may choose another kind of collection.
        for (Class<?> kind : List.of(List.class, Set.class, Map.class)) {
            if (kind.isInstance(original) && kind.isInstance(copy)) {
                return true;
            }
        }
        // The copy may have a different class than the original, because a proxy can be deserialized as another class.
        // But JDK classes must match exactly. This detects, for example, a Cart that JSON has turned into a HashMap.
        return copy != null && (original.getClass() == copy.getClass()
                || !(AppCode.isJdk(original.getClass()) || AppCode.isJdk(copy.getClass())));
    }

    private static boolean differsAsText(Object original, Object copy) {
        return !original.toString().equals(copy.toString());
    }

    private static boolean hasKey(Map<?, ?> map, Object key) {
        try {
            return map.containsKey(key);
        } catch (ClassCastException sortedByAnotherType) {
            return false;
        }
    }

    private static int sizeOf(Object object) {
        if (object instanceof Map) {
            return ((Map<?, ?>) object).size();
        }
        return object instanceof Collection || object instanceof Object[] ? elementsOf(object).size() : 0;
    }

    private static Collection<?> elementsOf(Object object) {
        return object instanceof Object[] ? Arrays.asList((Object[]) object) : (Collection<?>) object;
    }
}
