package sessioncluster.library;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.serializer.Serializer;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.util.ReflectionUtils;

/** Wraps the serializer with which the app's Spring Session repository writes session attributes to Redis. */
final class AttributeSerializer {
    private static final String TYPE = "org.springframework.data.redis.serializer.RedisSerializer";
    private static final String JDK_SERIALIZER = "org.springframework.data.redis.serializer.JdkSerializationRedisSerializer";

    private final Method write = Types.method(TYPE, "serialize");
    private final Method read = Types.method(TYPE, "deserialize");
    private final Object serializer;
    private final Serializer<Object> toStream;

    AttributeSerializer(Object repository) {
        serializer = Types.call(Types.call(repository, "getSessionRedisOperations"), "getHashValueSerializer");
        toStream = streamingSerializer();
    }

    /** Returns a 64-bit checksum of the serialized value, made of two different hardware-accelerated CRCs. */
    long checksumOf(Object value) {
        CRC32 high = new CRC32();
        CRC32C low = new CRC32C();
        try {
            toStream.serialize(value, new CheckedOutputStream(new CheckedOutputStream(OutputStream.nullOutputStream(), low), high));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        return high.getValue() << Integer.SIZE | low.getValue();
    }

    /** Serializes and deserializes a value. The result is what the next request would read from Redis. */
    Object copyOf(Object value) {
        return ReflectionUtils.invokeMethod(read, serializer, (Object) serialize(value));
    }

    /**
     * Returns a version of the app's serializer that writes to a stream. Spring's default JDK serializer contains such
     * a stream serializer, which is used directly so that a large attribute needn't be buffered in memory. Any other
     * serializer first produces a byte array.
     */
    @SuppressWarnings("unchecked")
    private Serializer<Object> streamingSerializer() {
        Object converter = serializer.getClass().getName().equals(JDK_SERIALIZER) ? delegateOf(serializer) : null;
        if (converter != null && converter.getClass() == SerializingConverter.class) {
            return (Serializer<Object>) delegateOf(converter);
        }
        return (value, stream) -> stream.write(serialize(value));
    }

    private static Object delegateOf(Object owner) {
        DirectFieldAccessor fields = new DirectFieldAccessor(owner);
        return fields.isReadableProperty("serializer") ? fields.getPropertyValue("serializer") : null;
    }

    private byte[] serialize(Object value) {
        return (byte[]) ReflectionUtils.invokeMethod(write, serializer, value);
    }
}
