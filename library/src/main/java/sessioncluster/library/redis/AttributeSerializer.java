package sessioncluster.library.redis;

import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.util.Arrays;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.serializer.DefaultSerializer;
import org.springframework.core.serializer.Serializer;
import org.springframework.core.serializer.support.SerializingConverter;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.copying.CopyContext;
import sessioncluster.library.copying.RoundTrip;
import sessioncluster.library.support.Types;

/** Wraps the serializer with which the app's Spring Session repository writes session attributes to Redis. */
public final class AttributeSerializer {
    private static final String SPRINGS_SERIALIZERS = "org.springframework.data.redis.serializer.";
    private static final String TYPE = SPRINGS_SERIALIZERS + "RedisSerializer";
    private static final String JDK_SERIALIZER = SPRINGS_SERIALIZERS + "JdkSerializationRedisSerializer";
    static final Method WRITE = Types.method(TYPE, "serialize");
    static final Method READ = Types.method(TYPE, "deserialize");
    // Every session serializer can write a Long, because Spring Session stores its timestamps that way.
    private static final Long SAMPLE = 0L;

    private final Object serializer;
    private final Serializer<Object> toStream;
    private final byte[] firstSample;
    private volatile boolean hasVaried;

    public AttributeSerializer(Object repository) {
        serializer = AttributeVersions.appSerializerOf(Types.call(repository, "getSessionRedisOperations"));
        toStream = streamingSerializer();
        firstSample = serialize(SAMPLE);
    }

    /**
     * Returns whether the serializer still writes the same bytes for the same value as at the app's start. A serializer
     * that encrypts, or that writes the time, does not.
     */
    boolean isRepeatable() {
        if (!hasVaried && !Arrays.equals(firstSample, serialize(SAMPLE))) {
            hasVaried = true;
        }
        return !hasVaried;
    }

    long checksumOf(Object value) {
        return Checksums.of(value, toStream);
    }

    /**
     * Returns a checksum by Java's serialization, for apps whose serializer isn't repeatable. A value that Java can't
     * serialize gets the app's checksum, and so always seems to have changed.
     */
    long repeatableChecksumOf(Object value) {
        try {
            return Checksums.of(value, new DefaultSerializer());
        } catch (UncheckedIOException | IllegalArgumentException notSerializable) {
            return checksumOf(value);
        }
    }

    /** Returns the test of whether attributes survive this serializer. */
    public RoundTrip roundTrip(CopyContext copying) {
        RoundTrip.Serializer copies = value -> deserialize(serialize(value));
        boolean usesJava = Types.isA(JDK_SERIALIZER).test(serializer)
            || (!serializer.getClass().getName().startsWith(SPRINGS_SERIALIZERS) && RoundTrip.usesJava(copies));
        return new RoundTrip(copying, copies, usesJava, serializer.getClass().getSimpleName());
    }

    byte[] serialize(Object value) {
        return (byte[]) ReflectionUtils.invokeMethod(WRITE, serializer, value);
    }

    Object deserialize(byte[] bytes) {
        return ReflectionUtils.invokeMethod(READ, serializer, (Object) bytes);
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
}
