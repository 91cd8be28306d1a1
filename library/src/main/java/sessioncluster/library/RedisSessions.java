package sessioncluster.library;

import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.UUID;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ReflectionUtils;

/** The app's own repository of Spring Session, so that its serializer, index and events apply to moved sessions too. */
final class RedisSessions {
    private static final String SPRING = "org.springframework.session.";
    private static final String SERIALIZER = "org.springframework.data.redis.serializer.";
    final RoundTrip roundTrip;
    private final Object repository;
    private final Method create = Types.method(SPRING + "SessionRepository", "createSession");
    private final Method save = Types.method(SPRING + "SessionRepository", "save");
    private final Method find = Types.method(SPRING + "SessionRepository", "findById");
    private final Method delete = Types.method(SPRING + "SessionRepository", "deleteById");
    private final Method setAttribute = Types.method(SPRING + "Session", "setAttribute");
    private final Method setLastUse = Types.method(SPRING + "Session", "setLastAccessedTime");
    private final Method setTimeout = Types.method(SPRING + "Session", "setMaxInactiveInterval");

    RedisSessions(Object repository, AppCode code) {
        this.repository = repository;
        Object serializer = Types.call(Types.call(repository, "getSessionRedisOperations"), "getHashValueSerializer");
        Method write = Types.method(SERIALIZER + "RedisSerializer", "serialize");
        Method read = Types.method(SERIALIZER + "RedisSerializer", "deserialize");
        boolean isJavas = Types.isA(SERIALIZER + "JdkSerializationRedisSerializer").test(serializer);
        roundTrip = new RoundTrip(code, value -> invoke(read, serializer, invoke(write, serializer, value)),
                isJavas ? Obstacle.FOR_JAVA : "Set the app's " + serializer.getClass().getSimpleName() + " up for it");
    }

    static boolean supports(Object repository) {
        return Types.isA(SPRING + "data.redis.RedisSessionRepository")
                .or(Types.isA(SPRING + "data.redis.RedisIndexedSessionRepository")).test(repository);
    }

    /** Each server can derive it from the old cookie, and nobody can who lacks that. */
    static String newId(String oldId) {
        try {
            ByteBuffer hash = ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(oldId.getBytes(StandardCharsets.UTF_8)));
            return new UUID(hash.getLong(), hash.getLong()).toString();
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    boolean has(String id) {
        return invoke(find, repository, id) != null;
    }

    void delete(String id) {
        invoke(delete, repository, id);
    }

    @SuppressWarnings("unchecked")
    void save(MovingSession old) {
        Object session = invoke(create, repository);
        // Spring Session has no method that chooses an ID, or the time of creation.
        DirectFieldAccessor fields = new DirectFieldAccessor(session);
        Object values = fields.getPropertyValue("cached");
        Types.call(values, "setId", newId(old.oldId));
        Types.call(values, "setCreationTime", Instant.ofEpochMilli(old.created));
        ((Map<String, Object>) fields.getPropertyValue("delta")).put("creationTime", old.created);
        old.attributes.forEach((name, value) -> invoke(setAttribute, session, name, value));
        // To Tomcat, anything less means "never", and to Redis "now".
        if (old.timeout > 0) {
            invoke(setTimeout, session, Duration.ofSeconds(old.timeout));
            invoke(setLastUse, session, Instant.ofEpochMilli(old.lastUsed));
        }
        invoke(save, repository, session);
    }

    private static Object invoke(Method method, Object target, Object... arguments) {
        return ReflectionUtils.invokeMethod(method, target, arguments);
    }
}
