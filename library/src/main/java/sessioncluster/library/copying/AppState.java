package sessioncluster.library.copying;

import static sessioncluster.library.support.Types.isA;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.Enumeration;
import java.util.HashMap;
import java.util.Hashtable;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Vector;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.util.ClassUtils;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.Types;

/**
 * Collects the objects that the app holds outside its sessions: in beans, static fields, the servlet context and
 * Spring's caches.
 *
 * <p>The collected objects are used to detect sessions that share an object with the rest of the app. Moving such a
 * session to another JVM would give the session a private copy of the object. The session and the app would then no
 * longer see each other's changes.
 *
 * <p>The search follows references through instances of the app's own classes, arrays and the JDK's collections. It
 * takes none of the app's locks, and stops after a limited number of objects.
 */
public final class AppState {

    public static final AppState UNKNOWN = new AppState(null);

    private static final int MAX_SCANNED_OBJECTS = 100_000;
    private static final int FREE_BYTES_PER_OBJECT = 256;

    private static final Predicate<Object> IS_LOCAL_CACHE =
            isA("com.github.benmanes.caffeine.cache.Cache").or(isA("com.google.common.cache.Cache"));

    private final AppCode code;
    // Maps each object to a description of where the app holds it, such as "the field com.acme.Shop.carts" or "a cache
    // of Spring". The description is "" for a bean or an attribute of the servlet context.
    private final Map<Object, String> holders = new IdentityHashMap<>();
    private final Map<Class<?>, List<Field>> fields = new HashMap<>();
    // The caches of Caffeine and Guava in the app's own fields.
    private final List<Object> ownCaches = new ArrayList<>();
    private final Deque<Object> waiting = new ArrayDeque<>();
    private long limit;

    private AppState(AppCode code) {
        this.code = code;
    }

    public static AppState of(CopyContext copying) {
        AppState state = new AppState(copying.code);
        state.limit = Math.min(MAX_SCANNED_OBJECTS, Heap.free() / FREE_BYTES_PER_OBJECT);
        Predicate<Object> isServletContext = isA("javax.servlet.ServletContext").or(isA("jakarta.servlet.ServletContext"));
        for (Object singleton : copying.singletons.all()) {
            Tasks.attempt("look at the app's beans", () -> {
                if (singleton instanceof CacheManager) {
                    state.addCaches((CacheManager) singleton);
                } else if (isServletContext.test(singleton)) {
                    state.addApplicationScope(singleton);
                } else {
                    state.addBean(singleton);
                }
            });
        }
        while (!state.waiting.isEmpty()) {
            Tasks.attempt("look at the app's objects", () -> state.follow(state.waiting.remove()));
        }
        return state;
    }

    /**
     * Returns a description of the field or cache through which the app holds {@code object}. Returns "" for a bean or
     * an attribute of the servlet context, and null if the search hasn't found the object.
     */
    String holderOf(Object object) {
        return holders.get(object);
    }

    /** Returns whether a map, set or cache in the app's own fields has the key. This may take that collection's lock. */
    public boolean hasKey(Object key) {
        Stream<Object> ofJdk = holders.keySet().stream().filter(each -> AppCode.isJdk(each.getClass()));
        return Stream.concat(ofJdk, ownCaches.stream().map(cache -> Types.call(cache, "asMap"))).anyMatch(each -> hasKey(each, key));
    }

    private static boolean hasKey(Object container, Object key) {
        try {
            return container instanceof Map ? ((Map<?, ?>) container).containsKey(key)
                    : container instanceof Set && ((Set<?>) container).contains(key);
        } catch (RuntimeException hasOtherKeys) {
            return false;
        }
    }

    private void addBean(Object bean) {
        if (bean != null && code.shapeOf(bean.getClass()).isOwn && holders.putIfAbsent(bean, "") == null) {
            waiting.add(bean);
        }
    }

    private void addApplicationScope(Object servletContext) {
        for (Object name : Collections.list((Enumeration<?>) Types.call(servletContext, "getAttributeNames"))) {
            addBean(Types.call(servletContext, "getAttribute", name));
        }
    }

    private void addCaches(CacheManager manager) {
        for (String name : manager.getCacheNames()) {
            Cache cache = manager.getCache(name);
            Object store = cache == null ? Map.of() : cache.getNativeCache();
            // Scan a cache only if it is a JDK map, or has an `asMap` method as Caffeine's caches do. Any other cache
            // may be distributed, so iterating over it could fetch data from another host.
            Object content = ClassUtils.hasMethod(store.getClass(), "asMap") ? Types.call(store, "asMap") : store;
            if (content instanceof Map && (content != store || AppCode.isJdk(store.getClass()))) {
                addAll(((Map<?, ?>) content).values(), "a cache of Spring");
            }
        }
    }

    private void follow(Object object) {
        String holder = holders.get(object);
        if (object instanceof Object[]) {
            for (Object each : (Object[]) object) {
                add(each, holder);
            }
        } else if (!AppCode.isJdk(object.getClass())) {
            for (Field field : fields.computeIfAbsent(object.getClass(), this::ownReferences)) {
                boolean isRootField = holder.isEmpty() || Modifier.isStatic(field.getModifiers());
                add(Shape.read(field, object), isRootField ? "the field " + Obstacle.nameOf(field) : holder);
            }
        } else if (!(code.shapeOf(object.getClass()).mayLock || object instanceof Vector || object instanceof Hashtable)) {
            addAll(object instanceof Map ? ((Map<?, ?>) object).values() : (Collection<?>) object, holder);
        }
    }

    private void addAll(Collection<?> objects, String holder) {
        try {
            objects.stream().limit(limit).forEach(each -> add(each, holder));
        } catch (RuntimeException changing) {
            // A request is modifying the collection. Keep the objects that were found so far.
        }
    }

    private void add(Object object, String holder) {
        if (object == null || holders.size() >= limit) {
            return;
        }
        if (IS_LOCAL_CACHE.test(object)) {
            ownCaches.add(object);
        }
        boolean isCollection = AppCode.isJdk(object.getClass()) && (object instanceof Collection || object instanceof Map);
        boolean shouldFollow = isCollection || object instanceof Object[] || code.shapeOf(object.getClass()).isOwn;
        if (shouldFollow && holders.putIfAbsent(object, holder) == null) {
            waiting.add(object);
        } else if (code.shapeOf(object.getClass()).isContainer) {
            holders.putIfAbsent(object, holder);
        }
    }

    private List<Field> ownReferences(Class<?> type) {
        List<Field> found = new ArrayList<>();
        for (Class<?> each = type; each != null; each = each.getSuperclass()) {
            if (code.isOwn(each)) {
                Shape.declaredFields(each).stream().filter(field -> !field.getType().isPrimitive()).forEach(found::add);
            }
        }
        return found;
    }
}
