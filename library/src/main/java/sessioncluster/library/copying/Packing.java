package sessioncluster.library.copying;

import static sessioncluster.library.support.Types.isA;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.NotSerializableException;
import java.io.OutputStream;
import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.AbstractCollection;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.Vector;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.zip.CRC32;
import org.apache.catalina.session.StandardSession;

/**
 * Serializes the attributes of one session, and checks whether a deserialized copy would work like the original. Each
 * problem, such as an attribute that isn't Serializable, is recorded as an Obstacle.
 *
 * <p>This class is used whenever sessions are inspected, saved for a restart, or moved to another JVM.
 */
public final class Packing {

    /** Thrown if the session can't be serialized right now. A later attempt may succeed. */
    public static final class PostponedException extends IOException {
        private static final long serialVersionUID = 1;
    }

    public interface Limit {
        Limit NONE = shape -> true;
        // The limit for a session that another request is using. Some objects take a lock while they are serialized. If
        // the request took the same locks in a different order, the two threads would deadlock. So this limit postpones
        // the serialization when it reaches an object that may take a lock.
        Limit NO_LOCKS = shape -> !shape.mayLock;

        /** Returns whether the next object may be serialized. `shape` describes the object's class. */
        boolean allows(Shape shape);
    }

    public static final String SECURITY_CONTEXT = "SPRING_SECURITY_CONTEXT";
    private static final Predicate<Object> IS_LISTENER = isA("javax.servlet.http.HttpSessionActivationListener")
            .or(isA("jakarta.servlet.http.HttpSessionActivationListener"));
    private static final Predicate<Object> IS_AUTHORITY = isA("org.springframework.security.core.GrantedAuthority");
    // Serializing a huge session could cause an OutOfMemoryError, so the serialization aborts when the heap runs low.
    //
    // ObjectOutputStream keeps a table of all written objects. Require this much free heap per written object, which
    // limits the table to about a quarter of the free heap.
    private static final int FREE_BYTES_PER_OBJECT = 512;
    // The output buffer can be twice as large as its content. Require this much free heap per written byte, which
    // limits the buffer to a quarter of the free heap.
    private static final int FREE_BYTES_PER_BYTE = 8;
    private static final int OBJECTS_BETWEEN_CHECKS = 1024;
    private static final int BYTES_BETWEEN_CHECKS = 64 * 1024;
    private static final int LONGEST_NAME = 100;
    // A mere check discards the bytes of a larger attribute, so that it needs no heap for a picture.
    private static final int MOST_BYTES_OF_CHECK = 32 * 1024;

    // The serialized attributes, which are the whole session only if there is no obstacle. The field `stamp` of each
    // part holds the part's checksum. A mere check has no parts.
    public final List<PackedAttributes> parts = new ArrayList<>();
    // The reasons why a copy would not work like the original, keyed by the names of the affected attributes.
    public final Map<List<String>, Obstacle> obstacles = new LinkedHashMap<>();
    // The session's mutable objects, each paired with the Field or attribute name that holds it. SharedObjectFinder uses
    // this list to detect objects that several sessions share.
    final List<Map.Entry<Object, Object>> state = new ArrayList<>();

    private final CopyContext copying;
    private final AppState appState;
    private final Limit limit;
    private final boolean isMereCheck;
    private final ClassLoader classes;
    private final Map<String, Object> values;
    private final Map<Object, String> firstAttribute = new IdentityHashMap<>();
    private final Map<String, Set<String>> groups = new HashMap<>();
    private long objects;
    private long size;
    private long bufferedBytes;
    private long nextCheckAtBytes = BYTES_BETWEEN_CHECKS;

    /** Serializes `values`. If the session has activation listeners, the caller must passivate it first. */
    public Packing(CopyContext copying, AppState appState, StandardSession session, Map<String, Object> values, Limit limit) throws PostponedException {
        this(copying, appState, session, values, limit, false);
    }

    private Packing(CopyContext copying, AppState appState, StandardSession session, Map<String, Object> values, Limit limit,
            boolean isMereCheck) throws PostponedException {
        this.isMereCheck = isMereCheck;
        this.copying = copying;
        this.appState = appState;
        this.limit = limit;
        this.values = values;
        classes = session.getManager().getContext().getLoader().getClassLoader();
        copying.singletons.update();
        Map<String, Attempt> attemptByName = new HashMap<>();
        values.keySet().forEach(name -> groups.put(name, new TreeSet<>(Set.of(name))));
        for (String name : values.keySet()) {
            attemptByName.put(name, new Attempt(List.of(name), !isMereCheck));
        }
        for (Set<String> group : new LinkedHashSet<>(groups.values())) {
            List<String> names = List.copyOf(group);
            finish(names.size() == 1 ? attemptByName.get(names.get(0)) : new Attempt(names, !isMereCheck));
        }
        if (session.getPrincipal() != null) {
            obstacles.put(List.of(), Obstacle.containerLogin());
        }
    }

    /** Passivates a session that no request is using, serializes it, and activates it again. */
    public static Packing ofIdle(CopyContext copying, AppState appState, StandardSession session, Limit limit) throws PostponedException {
        session.passivate();
        try {
            return new Packing(copying, appState, session, attributesOf(session), limit);
        } finally {
            session.activate();
        }
    }

    /** Finds the obstacles of a passivated session, without keeping a copy of it. */
    public static Packing check(CopyContext copying, AppState appState, StandardSession session, Limit limit) throws PostponedException {
        return new Packing(copying, appState, session, attributesOf(session), limit, true);
    }

    /** Returns the attributes that Tomcat is meant to save; none if the session has ended. */
    public static Map<String, Object> attributesOf(StandardSession session) {
        Map<String, Object> attributes = new TreeMap<>();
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

    public static boolean hasListener(Collection<Object> attributes) {
        return attributes.stream().anyMatch(IS_LISTENER);
    }

    /** Returns whether a correct copy of the value is expected to equal the original. */
    static boolean isData(Object value) {
        return value instanceof Comparable || value instanceof Collection || value instanceof Map;
    }

    /** Describes a Field or an attribute name for a message. */
    public static String describe(Object place) {
        if (place instanceof Field) {
            return "the field " + Obstacle.nameOf((Field) place);
        }
        return "the attribute " + printable(place.toString());
    }

    private static String printable(String attribute) {
        String name = attribute.replaceAll("[^\\w.$-]", "?");
        return name.substring(0, Math.min(name.length(), LONGEST_NAME));
    }

    /** Returns the first obstacle. A lack of heap comes last, because it says nothing about the session itself. */
    public Optional<Obstacle> obstacle() {
        return obstacles.values().stream().min(Comparator.comparing(each -> each.kind == Obstacle.Kind.NO_ROOM));
    }

    /** Returns the number of serialized bytes. */
    public long size() {
        return size;
    }

    private void finish(Attempt first) throws PostponedException {
        boolean lacksBytes = first.needsRoundTrip() && first.part == null;
        Attempt attempt = lacksBytes ? new Attempt(first.names, true) : first;
        if (attempt.part != null && attempt.needsRoundTrip()) {
            attempt.tryRoundTrip();
        }
        size += first.length;
        if (attempt.obstacle != null) {
            obstacles.put(attempt.names, attempt.obstacle);
        }
        if (!isMereCheck && (attempt.obstacle == null || attempt.obstacle.kind == Obstacle.Kind.DETACHED)) {
            parts.add(attempt.part);
        }
    }

    private void group(Object object, String attribute) {
        String first = firstAttribute.putIfAbsent(object, attribute);
        if (first != null && groups.get(first) != groups.get(attribute)) {
            Set<String> joined = groups.get(first);
            joined.addAll(groups.get(attribute));
            joined.forEach(name -> groups.put(name, joined));
        }
    }

    /**
     * Returns whether this array or collection may be copied even if several sessions share it. After deserialization,
     * each session has a separate copy.
     *
     * <p>Separate copies are harmless for an empty array. They are also harmless for a collection of Spring Security
     * authorities, which many apps share among all users with the same role.
     */
    private static boolean isSafeToCopy(Object container) {
        if (container instanceof Object[]) {
            return ((Object[]) container).length == 0;
        }
        // Read only plain java.util collections, because other collections may take a lock.
        boolean isPlain = container instanceof AbstractCollection && !(container instanceof Vector)
                && container.getClass().getPackageName().equals("java.util");
        return isPlain && ((Collection<?>) container).stream().findFirst().filter(IS_AUTHORITY).isPresent();
    }

    /** An attempt to serialize one attribute, or a group of attributes, into one stream. */
    private final class Attempt {
        final List<String> names;
        // Null if the serialization has failed, or if its bytes were discarded.
        PackedAttributes part;
        long length;
        Obstacle obstacle;
        // The fields that have a value but were skipped by serialization, such as transient fields. `tryRoundTrip`
        // checks that the app restores these fields, for example in readObject.
        List<SessionOutput.Skipped> expected = List.of();

        // Maps each object to the field of an app class through which the object was reached.
        private final Map<Object, Field> holders = new IdentityHashMap<>();
        private final boolean keepsBytes;
        private String attribute;
        private Object last;
        // The exception with which this class has aborted the serialization, or null.
        private IOException stop;

        Attempt(List<String> names, boolean keepsBytes) throws PostponedException {
            this.names = names;
            this.keepsBytes = keepsBytes;
            try {
                write();
            } catch (IOException | RuntimeException | LinkageError | StackOverflowError failure) {
                // The app's writeObject may have wrapped the original exception. So also check the cause of `failure`,
                // and whether this class has aborted the serialization itself.
                boolean isChanging = failure instanceof ConcurrentModificationException
                        || failure.getCause() instanceof ConcurrentModificationException;
                if (isChanging || stop instanceof PostponedException) {
                    throw new PostponedException();
                }
                obstacle = stop == null ? unserializable(failure) : (Obstacle) stop;
            }
        }

        private void write() throws IOException {
            ByteArrayOutputStream buffer = new ByteArrayOutputStream();
            CRC32 checksum = new CRC32();
            SessionOutput stream = new SessionOutput(limited(buffer, checksum), copying) {
                @Override
                void meet(Object object, Shape shape) throws IOException {
                    check(object, shape);
                }
            };
            for (String name : names) {
                attribute = name;
                stream.writeObject(values.get(name));
            }
            stream.flush();
            // The checksum detects changes to the session. Take it before `writeSkipped` appends the list of fields
            // whose values weren't serialized. That list grows when the app fills a cache in a transient field, and
            // filling a cache must not count as a change.
            long stamp = checksum.getValue();
            expected = stream.writeSkipped().stream().filter(each -> each.singleton == null).collect(Collectors.toList());
            if (stop != null) {
                throw stop;
            }
            if (!discardsBytes()) {
                part = new PackedAttributes(names, buffer.toByteArray(), stamp);
            }
        }

        private boolean discardsBytes() {
            return !keepsBytes && length > MOST_BYTES_OF_CHECK;
        }

        private OutputStream limited(ByteArrayOutputStream buffer, CRC32 checksum) {
            return new OutputStream() {
                @Override
                public void write(int one) throws IOException {
                    write(new byte[] {(byte) one}, 0, 1);
                }

                @Override
                public void write(byte[] some, int offset, int count) throws IOException {
                    length += count;
                    if (discardsBytes()) {
                        return;
                    }
                    bufferedBytes += count;
                    if (bufferedBytes > nextCheckAtBytes) {
                        nextCheckAtBytes = bufferedBytes + BYTES_BETWEEN_CHECKS;
                        requireHeap(bufferedBytes * FREE_BYTES_PER_BYTE);
                    }
                    checksum.update(some, offset, count);
                    buffer.write(some, offset, count);
                }
            };
        }

        private void check(Object object, Shape shape) throws IOException {
            // Ignore IOExceptions. After a failure, ObjectOutputStream writes the exception to the stream, but that
            // exception is not part of the session.
            if (object instanceof IOException) {
                return;
            }
            if (stop == null && !limit.allows(shape)) {
                stop = new PostponedException();
            }
            if (stop != null) {
                throw stop;
            }
            if (++objects % OBJECTS_BETWEEN_CHECKS == 0) {
                requireHeap(objects * FREE_BYTES_PER_OBJECT);
            }
            if (!(object instanceof Serializable)) {
                last = object;
            }
            Field holder = holders.get(object);
            Object place = holder == null ? attribute : holder;
            if (shape.isWicketSession) {
                obstacle = Obstacle.wicket(object.getClass().getName());
            } else if (shape.isLoadedLater(object)) {
                obstacle = Obstacle.unloadedEntity(describe(place));
            }
            boolean isAppsContainer = shape.isContainer && (holder != null || object == values.get(attribute));
            if (shape.isMutable || (isAppsContainer && !isSafeToCopy(object))) {
                state.add(Map.entry(object, place));
                noteIfHeldByApp(object, place);
            }
            if (names.size() == 1 && values.size() > 1 && !shape.isValue) {
                group(object, attribute);
            }
            for (Field field : shape.references) {
                Object value = Shape.read(field, object);
                if (value != null && !(value instanceof String || value instanceof Number)) {
                    holders.putIfAbsent(value, field);
                }
            }
        }

        /**
         * Records an obstacle if the app also references the object from outside the session. After deserialization,
         * the session and the rest of the app would use two separate objects.
         *
         * <p>Objects in Spring Security's context are exempt. The logged-in user's object may also be referenced by an
         * in-memory user store. A separate copy is harmless, because apps expect a user store to return copies anyway.
         */
        private void noteIfHeldByApp(Object object, Object place) {
            String holder = appState.holderOf(object);
            if (holder != null && obstacle == null && !attribute.equals(SECURITY_CONTEXT)) {
                obstacle = Obstacle.heldByApp(object.getClass().getName(), describe(place), holder.isEmpty() ? "the servlet context" : holder);
            }
        }

        private void requireHeap(long needed) throws Obstacle {
            try {
                copying.heap.require(needed);
            } catch (Obstacle full) {
                stop = full;
                throw full;
            }
        }

        private Obstacle unserializable(Throwable failure) {
            Object culprit = failure instanceof NotSerializableException && last != null ? last : values.get(attribute);
            Field holder = holders.get(culprit);
            return Obstacle.unserializable(culprit.getClass().getName(), describe(holder == null ? attribute : holder));
        }

        /**
         * Returns whether only a deserialized copy can show that no data is lost. An HttpSessionActivationListener is
         * exempt, because it may restore its fields later, when the next JVM activates the session.
         */
        boolean needsRoundTrip() {
            return stop == null && !expected.isEmpty() && !hasListener(names.stream().map(values::get).collect(Collectors.toList()));
        }

        /**
         * Deserializes the part as a test, and records an obstacle if the copy has lost data. Serialization skips some
         * fields, such as transient fields, so the app's classes must restore these fields themselves.
         */
        private void tryRoundTrip() {
            try {
                List<SessionOutput.Skipped> copies = part.unpack(copying, classes, new HashMap<>());
                SessionInput.requireRestored(copies);
                for (int index = 0; copies.size() == expected.size() && index < copies.size(); index++) {
                    requireSameIfInherited(expected.get(index), copies.get(index));
                }
            } catch (IOException failure) {
                obstacle = failure instanceof Obstacle ? (Obstacle) failure : unserializable(failure);
            }
        }

        /**
         * Throws if a field that is inherited from a non-Serializable superclass has a different value in the copy.
         * Java doesn't serialize such a field. In the copy, the field has whatever value the superclass's constructor
         * assigns.
         */
        private void requireSameIfInherited(SessionOutput.Skipped original, SessionOutput.Skipped copy) throws Obstacle {
            Object value = Shape.read(original.field, original.owner);
            if (isData(value) && !Modifier.isTransient(original.field.getModifiers())
                    && !Objects.equals(value, Shape.read(copy.field, copy.owner))) {
                throw Obstacle.inheritedValue(original.field);
            }
        }
    }
}
