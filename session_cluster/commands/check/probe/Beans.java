package sessioncluster.probe;

import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.sql.DataSource;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.cache.CacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.annotation.AnnotationUtils;

/** Searches the app's beans and static fields for state that is kept outside the session. */
record Beans(ConfigurableApplicationContext context) {

    private Set<Object> singletons() {
        Set<Object> beans = Collections.newSetFromMap(new IdentityHashMap<>());
        for (String name : context.getBeanFactory().getSingletonNames()) {
            Object bean = context.getBeanFactory().getSingleton(name);
            if (bean != null) {
                beans.add(Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean));
            }
        }
        return beans;
    }

    /**
     * Returns a row (name, checksum) for each field of the app's classes. The `check` command compares the checksums
     * from two calls to find the fields that have changed. A checksum covers only values that all visitors share: the
     * value of a static field, or the field's values in singleton beans.
     */
    List<String> fields() {
        Set<Object> beans = singletons();
        List<String> rows = new ArrayList<>();
        for (Class<?> type : Agent.jvm.getAllLoadedClasses()) {
            try {
                for (Field field : OwnCode.has(type.getName()) ? type.getDeclaredFields() : new Field[0]) {
                    rows.add(Probe.row(type.getName() + "." + field.getName(), checksum(field, beans)));
                }
            } catch (IllegalAccessException | LinkageError unusable) {
                // Skip a class that can't be inspected, for example because a class that it depends on is missing.
            }
        }
        return rows;
    }

    private static int checksum(Field field, Set<Object> beans) throws IllegalAccessException {
        field.setAccessible(true);
        Object[] owners = Modifier.isStatic(field.getModifiers())
            ? new Object[] {null}
            : beans.stream().filter(field.getDeclaringClass()::isInstance).toArray();
        int sum = 0;
        for (Object owner : owners) {
            Object value = field.get(owner);
            // Read the entries of Caffeine and Guava caches through asMap().
            Object entries = field.getType().getName().endsWith("Cache") ? Libraries.call(value, "asMap") : null;
            sum += new Content(
                entries == null ? value : entries,
                each -> OwnCode.has(each.getClass().getName()) && !beans.contains(each)).checksum();
        }
        return sum;
    }

    /** Returns a row (kind, name, detail) for each database, cache, broker and WebSocket endpoint. */
    List<String> components() {
        List<String> rows = new ArrayList<>();
        for (Object bean : singletons()) {
            String type = bean.getClass().getSimpleName();
            if (bean instanceof DataSource database) {
                rows.add(Probe.row("database", url(database), type));
            } else if (bean instanceof CacheManager caches) {
                Object provider = Objects.requireNonNullElse(Libraries.call(bean, "getCacheManager"), bean);
                caches.getCacheNames().forEach(name ->
                    rows.add(Probe.row("cache", name, provider.getClass().getName())));
            } else if (type.equals("SimpleBrokerMessageHandler")) {
                rows.add(Probe.row("broker", type, ""));
            } else if (type.equals("WebSocketHandlerMapping")) {
                ((Map<?, ?>) Libraries.call(bean, "getUrlMap")).forEach((path, handler) ->
                    rows.add(Probe.row("socket", path, handler.getClass().getSimpleName())));
            }
            for (Annotation annotation : bean.getClass().getAnnotations()) {
                if (annotation.annotationType().getSimpleName().equals("ServerEndpoint")) {
                    rows.add(Probe.row("socket", AnnotationUtils.getValue(annotation), type));
                }
            }
        }
        return rows;
    }

    private static String url(DataSource database) {
        try (Connection connection = database.getConnection()) {
            // Remove the URL's parameters, because they may contain a password.
            return connection.getMetaData().getURL().split("[;?]")[0];
        } catch (SQLException | RuntimeException unreachable) {
            return "";
        }
    }
}
