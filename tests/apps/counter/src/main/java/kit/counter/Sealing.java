package kit.counter;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.security.crypto.encrypt.BytesEncryptor;
import org.springframework.security.crypto.encrypt.Encryptors;

/** Session serializers that write other bytes each time for the same value. */
@Configuration
@ConditionalOnProperty("sealed")
class Sealing {

    @Bean
    RedisSerializer<Object> springSessionDefaultRedisSerializer(@Value("${sealed}") String kind) {
        if (kind.equals("encrypted")) {
            BytesEncryptor cipher = Encryptors.stronger("only for tests", "0123456789abcdef");
            return around(RedisSerializer.java(getClass().getClassLoader()), cipher::encrypt, cipher::decrypt);
        }
        return around(RedisSerializer.json(),
                bytes -> ByteBuffer.allocate(Long.BYTES + bytes.length).putLong(Instant.now().getEpochSecond()).put(bytes).array(),
                bytes -> Arrays.copyOfRange(bytes, Long.BYTES, bytes.length));
    }

    private static RedisSerializer<Object> around(RedisSerializer<Object> inner, UnaryOperator<byte[]> seal, UnaryOperator<byte[]> open) {
        return new RedisSerializer<>() {
            @Override
            public byte[] serialize(Object value) {
                return seal.apply(inner.serialize(value));
            }

            @Override
            public Object deserialize(byte[] bytes) {
                return bytes == null ? null : inner.deserialize(open.apply(bytes));
            }
        };
    }
}
