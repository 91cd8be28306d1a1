package sessioncluster.probe;

import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Computes checksums of an object graph, to detect changes. Each declared field, such as Cart.items, gets one checksum
 * that covers all instances of its class. Equal content has equal checksums in every JVM.
 */
class Content {

    private static final int MAX_GRAPH_OBJECTS = 200_000;
    private static final int MAX_GRAPH_DEPTH = 40;
    // Fields to ignore. They cache a lazily computed value, so merely reading an object would look like a change.
    private static final Set<String> CACHED = Set.of("hash", "hashCode", "toStringValue");

    private final Map<String, Long> sums = new LinkedHashMap<>();
    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Predicate<Object> opens;

    /**
     * Traverses the graph from `value`. Always follows the elements of collections, but follows an object's fields only
     * if `opens` accepts the object.
     */
    Content(Object value, Predicate<Object> opens) {
        this.opens = opens;
        read(value, "", 1, 0);
    }

    static Content ofAttribute(Object value) {
        return new Content(value, any -> true);
    }

    int checksum() {
        return sums.hashCode();
    }

    /**
     * Returns the name of the first field, in traversal order, that has changed since `before`.
     *
     * <p>The result is "" if nothing has changed, or if the first change is outside any field. For example, the graph's
     * root may be a list that has gained an element. No field holds that list, so there is no name to return.
     */
    String changedField(Content before) {
        return sums.keySet().stream()
            .filter(field -> !sums.get(field).equals(before.sums.get(field)))
            .findFirst().orElse("");
    }

    private void read(Object value, String field, long position, int depth) {
        sums.merge(field, Long.rotateLeft(position * 0x9E3779B97F4A7C15L, 29) * (1L + own(value)), Long::sum);
        if (value == null || isPlain(value) || depth > MAX_GRAPH_DEPTH || seen.size() > MAX_GRAPH_OBJECTS || !seen.add(value)) {
            return;
        }
        boolean isOrdered = !(value instanceof Set || value instanceof Map);
        long start = 31 * position + (value instanceof Map.Entry<?, ?> entry ? own(entry.getKey()) : 0);
        Object[] elements = elements(value);
        for (int index = 0; index < elements.length; index++) {
            read(elements[index], field, start + (isOrdered ? index : 0), depth + 1);
        }
        if (opens.test(value)) {
            ReflectionUtils.doWithFields(value.getClass(),
                each -> read(
                    each.get(value), each.getDeclaringClass().getName() + "." + each.getName(), start, depth + 1),
                each -> (each.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                    && !CACHED.contains(each.getName()) && each.trySetAccessible());
        }
    }

    private static boolean isPlain(Object value) {
        return BeanUtils.isSimpleValueType(value.getClass())
            || value instanceof AtomicBoolean || value instanceof BitSet;
    }

    private static int own(Object value) {
        if (value == null) {
            return 0;
        }
        if (value.getClass().isArray() && !(value instanceof Object[])) {
            return Arrays.deepHashCode(new Object[] {value});
        }
        return isPlain(value) ? value.toString().hashCode() : 1;
    }

    private static Object[] elements(Object value) {
        try {
            // Don't iterate over a Hibernate collection, because that could query the database. The elements that are
            // already loaded can be reached through the collection's fields.
            if (value.getClass().getName().startsWith("org.hibernate.")) {
                return new Object[0];
            } else if (value instanceof Object[] array) {
                return array;
            } else if (value instanceof Collection<?> collection) {
                return collection.toArray();
            } else if (value instanceof Map<?, ?> map) {
                return map.entrySet().toArray();
            } else if (value instanceof Map.Entry<?, ?> entry) {
                return new Object[] {entry.getKey(), entry.getValue()};
            } else if (value instanceof AtomicReference<?> reference) {
                return new Object[] {reference.get()};
            }
            return value instanceof Optional<?> optional ? optional.stream().toArray() : new Object[0];
        } catch (RuntimeException changedMeanwhile) {
            return new Object[0];
        }
    }
}
