package sessioncluster.probe;

import java.io.NotSerializableException;
import java.util.Map;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.serializer.support.DeserializingConverter;
import org.springframework.core.serializer.support.SerializingConverter;

/** The app's repository of Spring Session, or its defaults if the app has none. */
class Store {

    private static final String BEAN = "sessionRepository";

    private final Object repository;

    Store(ApplicationContext context) {
        repository = context.containsBean(BEAN) ? context.getBean(BEAN) : null;
    }

    boolean savesWhatIsRead() {
        Object mode = Libraries.field(repository, "saveMode");
        return mode != null && !mode.toString().equals("ON_SET_ATTRIBUTE");
    }

    /** Returns why a value can't be written and read again; "" if it can. */
    String error(Object value, Content content) {
        Object redis = Libraries.call(repository, "getSessionRedisOperations");
        Object serializer = Libraries.call(redis, "getHashValueSerializer");
        try {
            Object read = serializer == null
                ? new DeserializingConverter().convert(new SerializingConverter().convert(value))
                : Libraries.call(serializer, "deserialize", Libraries.call(serializer, "serialize", value));
            // JSON without type information.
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
