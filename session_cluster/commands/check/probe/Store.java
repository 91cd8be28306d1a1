package sessioncluster.probe;

import java.io.NotSerializableException;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.util.ClassUtils;

/**
 * Describes how the app's Spring Session repository saves attributes. If the app doesn't use Spring Session yet, this
 * class assumes Spring Session's default configuration.
 */
class Store {

    private static final String BEAN = "sessionRepository";
    private static final String FILTER = "springSessionRepositoryFilter";

    private final Object repository;
    private final Object filter;

    Store(ApplicationContext context) {
        repository = context.containsBean(BEAN) ? context.getBean(BEAN) : null;
        filter = context.containsBean(FILTER) ? context.getBean(FILTER) : null;
    }

    /**
     * Returns whether an attribute is saved when the app modifies it without calling setAttribute. Saving these changes
     * requires RepositoryProxy, the kit's wrapper around Spring Session's repository. If the app doesn't use Spring
     * Session yet, the result is true, because the kit will wrap the repository once it exists.
     */
    boolean savesChanges() {
        return filter == null || Boolean.TRUE.equals(Libraries.field(libraryStore(), "detectsChanges"));
    }

    /** Returns the library's SessionStore, or null if the library hasn't wrapped the repository. */
    private Object libraryStore() {
        return Libraries.field(filter, "sessionRepository") instanceof Proxy proxy
            ? Libraries.field(Proxy.getInvocationHandler(proxy), "store") : null;
    }

    /**
     * An app may read an attribute and pass the unchanged object back to setAttribute. Returns whether the kit skips
     * that redundant write to Redis for this value.
     */
    boolean skipsUnchanged(Object value) {
        boolean isPlain = value instanceof String || value instanceof Enum
            || ClassUtils.isPrimitiveWrapper(value.getClass());
        boolean isRepeatable = filter == null
            || Boolean.FALSE.equals(Libraries.field(Libraries.field(libraryStore(), "serializer"), "hasVaried"));
        return savesChanges() && isRepeatable && !isPlain
            && !"IMMEDIATE".equals(String.valueOf(Libraries.field(repository, "flushMode")));
    }

    boolean savesWhatIsRead() {
        Object mode = Libraries.field(repository, "saveMode");
        return mode != null && !mode.toString().equals("ON_SET_ATTRIBUTE");
    }

    /** Serializes and deserializes a value, and returns the reason for a failure; "" on success. */
    String error(Object value, Content content) {
        Object redis = Libraries.call(repository, "getSessionRedisOperations");
        Object serializer = Libraries.call(redis, "getHashValueSerializer");
        try {
            Object read = serializer == null
                ? new DeserializingConverter().convert(new SerializingConverter().convert(value))
                : Libraries.call(serializer, "deserialize", Libraries.call(serializer, "serialize", value));
            // A JSON serializer without type information deserializes objects as maps.
            return read instanceof Map && !(value instanceof Map) ? "it is read back as a Map" : "";
        } catch (RuntimeException error) {
            Throwable cause = NestedExceptionUtils.getMostSpecificCause(error);
            if (cause instanceof NotSerializableException) {
                String holder = content.holderOf(cause.getMessage());
                return (holder.isEmpty() ? "it" : "the field " + holder) + " holds a " + cause.getMessage()
                    + ", which is not Serializable";
            }
            String message = String.valueOf(cause.getMessage());
            return message.contains("requires a Serializable payload") ? "its class is not Serializable" : message;
        }
    }
}
