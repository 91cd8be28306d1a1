package sessioncluster.library;

import java.lang.reflect.Method;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.springframework.util.ReflectionUtils;

/** The serializer with which the app's repository writes attributes to Redis. */
final class AttributeSerializer {
    private static final String TYPE = "org.springframework.data.redis.serializer.RedisSerializer";

    private final Method write = Types.method(TYPE, "serialize");
    private final Method read = Types.method(TYPE, "deserialize");
    private final Object serializer;

    AttributeSerializer(Object repository) {
        serializer = Types.call(Types.call(repository, "getSessionRedisOperations"), "getHashValueSerializer");
    }

    /** Two CRCs with different polynomials give 64 bits, and the processor computes both. */
    long checksumOf(Object value) {
        byte[] bytes = serialize(value);
        CRC32 high = new CRC32();
        CRC32C low = new CRC32C();
        high.update(bytes);
        low.update(bytes);
        return high.getValue() << Integer.SIZE | low.getValue();
    }

    /** Returns the value as the next request would read it. */
    Object copyOf(Object value) {
        return ReflectionUtils.invokeMethod(read, serializer, (Object) serialize(value));
    }

    private byte[] serialize(Object value) {
        return (byte[]) ReflectionUtils.invokeMethod(write, serializer, value);
    }
}
