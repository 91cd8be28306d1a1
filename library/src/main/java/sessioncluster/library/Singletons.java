package sessioncluster.library;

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

/**
 * Names the objects of which each JVM has its own: Spring's singletons, and the state in final fields of the app's beans
 * and classes. A session that refers to one moves with its name, and gets the other JVM's object.
 */
final class Singletons {

    /** Stands for a singleton in a stream. Saved sessions contain this class. */
    static final class Name implements Serializable {
        private static final long serialVersionUID = 1;

        // For people, and the key.
        final String text;
        // What must be made before a JVM has it: a bean that is lazy, or a class. The other one is null.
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
    // Replaced instead of changed, because each object of each session is looked up.
    private volatile Map<Object, Name> names = new IdentityHashMap<>();
    private int beanCount;

    Singletons(AppCode code) {
        this.code = code;
    }

    synchronized void add(ConfigurableApplicationContext context) {
        contexts.add(context);
    }

    /** Notes the beans that are new. It forgets none: Spring may destroy them before Tomcat saves its sessions. */
    synchronized void update() {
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
        // Only now, so that a bean in another's field keeps its own name.
        beans.forEach((bean, name) -> addFieldsOf(bean, name, found));
        names = found;
    }

    List<Object> all() {
        update();
        return List.copyOf(names.keySet());
    }

    /** Returns null for an ordinary object. */
    Name nameOf(Object object, Shape shape) {
        if (!shape.constants.isEmpty() && !knownClasses.contains(object.getClass())) {
            meet(object.getClass());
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

    /** Without this object's lock, because it runs the app's code. */
    private void make(Name name, ClassLoader classes) throws ClassNotFoundException {
        if (name.type != null) {
            meet(Class.forName(name.type, true, classes));
            return;
        }
        for (ConfigurableApplicationContext context : activeContexts()) {
            if (context.containsLocalBean(name.bean) && context.isSingleton(name.bean)) {
                context.getBean(name.bean);
            }
        }
        synchronized (this) {
            // The product of a factory bean doesn't raise the count.
            beanCount = 0;
            update();
        }
    }

    private synchronized ConfigurableApplicationContext[] activeContexts() {
        return contexts.stream().filter(ConfigurableApplicationContext::isActive).toArray(ConfigurableApplicationContext[]::new);
    }

    private synchronized void meet(Class<?> type) {
        Map<Object, Name> found = new IdentityHashMap<>(names);
        addConstantsOf(type, found);
        names = found;
        knownClasses.add(type);
    }

    private void addBeansOf(ConfigurableApplicationContext context, Map<Object, Name> found, Map<Object, Name> own) {
        ConfigurableListableBeanFactory factory = context.getBeanFactory();
        // Parent and child may use the same names.
        int number = contexts.indexOf(context);
        String place = number == 0 ? "" : " of context " + number;
        put(context, new Name("the application context" + place, "", null), found);
        put(factory, new Name("the bean factory" + place, "", null), found);
        for (String bean : factory.getSingletonNames()) {
            Object singleton = factory.getSingleton(bean);
            Object layer = singleton instanceof FactoryBean ? productOf(factory, bean) : singleton;
            // An object that a bean has made may refer to the bean itself, instead of its proxy.
            for (String text = "the bean " + bean + place; layer != null; text = "the target of " + text) {
                Name name = new Name(text, bean, null);
                if (!(layer instanceof Enum) && (!AppCode.isJdk(layer.getClass()) || isState(layer))) {
                    put(layer, name, found);
                    own.putIfAbsent(layer, name);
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
                if (value != null && isState(value)) {
                    put(value, new Name("the field " + field.getName() + " of " + name.text, name.bean, null), found);
                }
            }
        }
    }

    private void addConstantsOf(Class<?> type, Map<Object, Name> found) {
        for (Field field : code.shapeOf(type).constants) {
            Object value = Shape.read(field, null);
            // Apps compare a class's own constants by identity, like those of an enum.
            if (value != null && !(value instanceof Enum) && (isState(value) || field.getDeclaringClass().isInstance(value))) {
                put(value, new Name("the field " + Obstacle.nameOf(field), null, field.getDeclaringClass().getName()), found);
            }
        }
    }

    /** A plain value is copied: the next release may have another one under that name. */
    private boolean isState(Object value) {
        Shape shape = code.shapeOf(value.getClass());
        boolean isEmptyArray = value instanceof Object[] && ((Object[]) value).length == 0;
        return shape.isMutable || (shape.isContainer && !isEmptyArray) || !(value instanceof Serializable);
    }

    private void put(Object object, Name name, Map<Object, Name> found) {
        found.putIfAbsent(object, name);
        byName.put(name.text, object);
    }

    /** Such as a repository of Spring Data. Asking the factory for it would make one that nobody has needed. */
    private static Object productOf(ConfigurableListableBeanFactory factory, String bean) {
        Method cached = ReflectionUtils.findMethod(factory.getClass(), "getCachedObjectForFactoryBean", String.class);
        ReflectionUtils.makeAccessible(cached);
        return ReflectionUtils.invokeMethod(cached, factory, bean);
    }
}
