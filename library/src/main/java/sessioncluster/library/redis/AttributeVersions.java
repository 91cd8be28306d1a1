package sessioncluster.library.redis;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.support.Types;

/**
 * Records the version of each value that a repository call reads from Redis or writes to it. A version is the checksum
 * of the bytes in Redis.
 *
 * <p>Serializing the value again wouldn't reproduce those bytes. A serializer may encrypt them, and a HashSet may come
 * back in another order. So a proxy around the repository's serializer looks at the bytes as they pass.
 */
final class AttributeVersions {
    private static final ThreadLocal<AttributeVersions> RECORDING = new ThreadLocal<>();

    private final Map<Object, Long> byValue = new IdentityHashMap<>();

    /** Puts the proxy around the serializer of the repository's RedisTemplate. */
    static void enableIn(Object template, UnreadableSessions unreadable) {
        Object proxy = Types.implement(AttributeSerializer.WRITE.getDeclaringClass(), new Recorder(appSerializerOf(template), unreadable));
        Types.call(template, "setHashValueSerializer", proxy);
    }

    /** Returns the serializer that the app has configured, without the proxy. */
    static Object appSerializerOf(Object template) {
        Object serializer = Types.call(template, "getHashValueSerializer");
        Object handler = serializer instanceof Proxy ? Proxy.getInvocationHandler(serializer) : null;
        return handler instanceof Recorder ? ((Recorder) handler).serializer : serializer;
    }

    <T> T recordDuring(Supplier<T> call) {
        AttributeVersions outer = RECORDING.get();
        RECORDING.set(this);
        try {
            return call.get();
        } finally {
            RECORDING.set(outer);
        }
    }

    /** Returns the version of this very object, or null if the call has neither read nor written the object. */
    Long of(Object value) {
        return byValue.get(value);
    }

    private static final class Recorder implements InvocationHandler {
        private final Object serializer;
        private final UnreadableSessions unreadable;

        Recorder(Object serializer, UnreadableSessions unreadable) {
            this.serializer = serializer;
            this.unreadable = unreadable;
        }

        @Override
        public Object invoke(Object proxy, Method method, Object[] arguments) {
            Supplier<Object> call = () -> ReflectionUtils.invokeMethod(method, serializer, arguments);
            Object result = method.equals(AttributeSerializer.READ) ? unreadable.attribute(call) : call.get();
            AttributeVersions recording = RECORDING.get();
            if (recording != null && result != null && arguments != null && arguments[0] != null) {
                if (method.equals(AttributeSerializer.READ)) {
                    recording.byValue.put(result, Checksums.of((byte[]) arguments[0]));
                } else if (method.equals(AttributeSerializer.WRITE)) {
                    recording.byValue.put(arguments[0], Checksums.of((byte[]) result));
                }
            }
            return result;
        }
    }
}
