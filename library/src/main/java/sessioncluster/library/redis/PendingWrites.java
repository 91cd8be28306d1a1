package sessioncluster.library.redis;

import java.lang.reflect.Field;
import java.util.Map;
import org.springframework.util.ReflectionUtils;

/** Gives access to what Spring Session will write to Redis at a session's next save. Spring Session has no API for it. */
final class PendingWrites {
    private static final String ATTRIBUTE_PREFIX = "sessionAttr:";
    private static final ClassValue<Field> DELTA = new ClassValue<>() {
        @Override
        protected Field computeValue(Class<?> sessionType) {
            Field delta = ReflectionUtils.findField(sessionType, "delta");
            ReflectionUtils.makeAccessible(delta);
            return delta;
        }
    };

    private final Object session;

    PendingWrites(Object session) {
        this.session = session;
    }

    /** Returns the field of the session's Redis hash that stores an attribute. */
    static String fieldOf(String attribute) {
        return ATTRIBUTE_PREFIX + attribute;
    }

    boolean isEmpty() {
        return delta().isEmpty();
    }

    boolean has(String attribute) {
        return delta().containsKey(fieldOf(attribute));
    }

    boolean hasAnyAttribute() {
        return delta().keySet().stream().anyMatch(field -> field.startsWith(ATTRIBUTE_PREFIX));
    }

    void cancel(String attribute) {
        delta().remove(fieldOf(attribute));
    }

    /** The result must not be cached, because RedisIndexedSessionRepository replaces the map after each save. */
    @SuppressWarnings("unchecked")
    private Map<String, Object> delta() {
        return (Map<String, Object>) ReflectionUtils.getField(DELTA.get(session.getClass()), session);
    }
}
