package sessioncluster.library.copying;

import java.io.Serializable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.support.Tasks;

/**
 * Assigns names to the objects that exist once per JVM, so that they aren't copied along with a session. If a session
 * refers to a named object, only the name is serialized. The JVM that loads the session replaces the name with the
 * corresponding object in that JVM.
 *
 * <p>Two kinds of object get names: Spring's singleton beans, and stateful objects that the app's beans and classes
 * hold in final fields.
 */
public final class Singletons {

    /**
     * The placeholder that is serialized instead of a singleton. Saved sessions contain instances of this class, so it
     * must remain compatible with the files of previous kit versions.
     */
    static final class Name implements Serializable {
        // The name of this class in saved sessions. Released JVMs write this name, and can load no other.
        static final String STORED_CLASS = "sessioncluster.library.Singletons$Name";
        private static final long serialVersionUID = 1;

        // The lookup key, such as "the bean cartService". It also appears in messages, but must not be reworded,
        // because released JVMs write and look up the same keys.
        final String text;
        // These fields let the loading JVM create a singleton that doesn't exist yet. Exactly one of them is non-null.
        // `bean` is the name of the Spring bean to create. `type` is the class to initialize, for a singleton in a
        // static field.
        final String bean;
        final String type;

        Name(String text, String bean, String type) {
            this.text = text;
            this.bean = bean;
            this.type = type;
        }
    }

    private final AppCode code;
    private final List<ConfigurableApplicationContext> contexts = new ArrayList<>();
    private final Set<Class<?>> knownClasses = ConcurrentHashMap.newKeySet();
    private final Map<String, Object> byName = new HashMap<>();
    // Each singleton's name. The map is copied on write, so that the lookup of every serialized object needs no lock.
    private volatile Map<Object, Name> names = new IdentityHashMap<>();
    private int beanCount;

    Singletons(AppCode code) {
        this.code = code;
    }

    public synchronized void add(ConfigurableApplicationContext context) {
        contexts.add(context);
    }

    /**
     * Assigns names to the beans that Spring has created since the last call. Names are never removed, because at
     * shutdown a session may be saved after Spring has destroyed a bean that the session refers to.
     */
    public synchronized void update() {
        int count = contexts.stream().filter(ConfigurableApplicationContext::isActive)
                .mapToInt(context -> context.getBeanFactory().getSingletonCount()).sum();
        if (count <= beanCount) {
            return;
        }
        beanCount = count;
        Map<Object, Name> found = new IdentityHashMap<>(names);
        Map<Object, Name> beans = new IdentityHashMap<>();
        for (ConfigurableApplicationContext context : contexts) {
            if (context.isActive()) {
                addBeansOf(context, found, beans);
            }
        }
        // Scan the beans' fields only now that every bean has a name. An object keeps the first name that it gets, so
        // an earlier scan could register an injected bean as a mere field of another bean.
        beans.forEach((bean, name) -> addFieldsOf(bean, name, found));
        names = found;
    }

    List<Object> all() {
        update();
        return List.copyOf(names.keySet());
    }

    /** Returns the object's name, or null if the object is not a singleton. */
    Name nameOf(Object object, Shape shape) {
        if (!shape.constants.isEmpty() && !knownClasses.contains(object.getClass())) {
            registerConstants(object.getClass());
        }
        return names.get(object);
    }

    Object find(Name name, ClassLoader classes) throws Obstacle {
        Object found = known(name);
        if (found == null) {
            Tasks.attempt("find " + name.text, () -> make(name, classes));
            found = known(name);
        }
        if (found == null) {
            throw Obstacle.missingSingleton(name.text);
        }
        return found;
    }

    private synchronized Object known(Name name) {
        return byName.get(name.text);
    }

    /**
     * Creates a missing singleton, by requesting the bean from Spring or by initializing the declaring class. This
     * method isn't synchronized, because it runs the app's code.
     */
    private void make(Name name, ClassLoader classes) throws ClassNotFoundException {
        if (name.type != null) {
            registerConstants(Class.forName(name.type, true, classes));
            return;
        }
        for (ConfigurableApplicationContext context : activeContexts()) {
            if (context.containsLocalBean(name.bean) && context.isSingleton(name.bean)) {
                context.getBean(name.bean);
            }
        }
        synchronized (this) {
            // Force a rescan, because the product of a FactoryBean doesn't raise Spring's singleton count.
            beanCount = 0;
            update();
        }
    }

    private synchronized ConfigurableApplicationContext[] activeContexts() {
        return contexts.stream().filter(ConfigurableApplicationContext::isActive).toArray(ConfigurableApplicationContext[]::new);
    }

    private synchronized void registerConstants(Class<?> type) {
        Map<Object, Name> found = new IdentityHashMap<>(names);
        addConstantsOf(type, found);
        names = found;
        knownClasses.add(type);
    }

    private void addBeansOf(ConfigurableApplicationContext context, Map<Object, Name> found, Map<Object, Name> beans) {
        ConfigurableListableBeanFactory factory = context.getBeanFactory();
        // Number the contexts, because a parent and a child context may use the same bean names.
        int number = contexts.indexOf(context);
        String place = number == 0 ? "" : " of context " + number;
        put(context, new Name("the application context" + place, "", null), found);
        put(factory, new Name("the bean factory" + place, "", null), found);
        for (String bean : factory.getSingletonNames()) {
            Object singleton = factory.getSingleton(bean);
            Object layer = singleton instanceof FactoryBean ? productOf(factory, bean) : singleton;
            // Name the bean and, if it is an AOP proxy, each target behind it. A session can refer to a target
            // directly, for example if the bean has passed `this` to an object in the session.
            for (String text = "the bean " + bean + place; layer != null; text = "the target of " + text) {
                Name name = new Name(text, bean, null);
                if (!(layer instanceof Enum) && (!AppCode.isJdk(layer.getClass()) || needsName(layer))) {
                    put(layer, name, found);
                    beans.putIfAbsent(layer, name);
                }
                layer = AopProxyUtils.getSingletonTarget(layer);
            }
        }
    }

    private void addFieldsOf(Object bean, Name name, Map<Object, Name> found) {
        Class<?> type = ClassUtils.getUserClass(bean);
        if (!code.isOwn(type)) {
            return;
        }
        addConstantsOf(type, found);
        Shape shape = code.shapeOf(type);
        for (List<Field> fields : List.of(shape.skipped, shape.references)) {
            for (Field field : fields) {
                Object value = Modifier.isFinal(field.getModifiers()) ? Shape.read(field, bean) : null;
                if (value != null && needsName(value)) {
                    put(value, new Name("the field " + field.getName() + " of " + name.text, name.bean, null), found);
                }
            }
        }
    }

    private void addConstantsOf(Class<?> type, Map<Object, Name> found) {
        for (Field field : code.shapeOf(type).constants) {
            Object value = Shape.read(field, null);
            // Enum-like constants get names too, such as `static final Role ADMIN` in the class Role. Apps compare
            // these constants with ==, so a deserialized copy would never match.
            if (value != null && !(value instanceof Enum) && (needsName(value) || field.getDeclaringClass().isInstance(value))) {
                put(value, new Name("the field " + Obstacle.nameOf(field), null, field.getDeclaringClass().getName()), found);
            }
        }
    }

    /**
     * Returns true if the value is mutable, a container or not Serializable. Such a value must be saved by name.
     *
     * <p>Plain values such as strings are copied instead. Suppose that a session holds "EUR" from the constant
     * DEFAULT_CURRENCY, and a new release changes the constant to "USD". If only the constant's name were saved, the
     * session's currency would change to "USD" too.
     */
    private boolean needsName(Object value) {
        Shape shape = code.shapeOf(value.getClass());
        boolean isEmptyArray = value instanceof Object[] && ((Object[]) value).length == 0;
        return shape.isMutable || (shape.isContainer && !isEmptyArray) || !(value instanceof Serializable);
    }

    private void put(Object object, Name name, Map<Object, Name> found) {
        found.putIfAbsent(object, name);
        byName.put(name.text, object);
    }

    /**
     * Returns the cached product of a FactoryBean, such as a Spring Data repository, or null. Calling getBean instead
     * would create a product that the app hasn't needed.
     */
    private static Object productOf(ConfigurableListableBeanFactory factory, String bean) {
        Method cached = ReflectionUtils.findMethod(factory.getClass(), "getCachedObjectForFactoryBean", String.class);
        ReflectionUtils.makeAccessible(cached);
        return ReflectionUtils.invokeMethod(cached, factory, bean);
    }
}
