package kit.counter;

import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Lets time pass for the remembered sessions without waiting, by moving their timestamps back wherever they are kept. */
@RestController
@RequestMapping("/ageing")
class Ageing {
    private static final String LAST_ACCESS = "lastAccessedTime";

    private final Set<Object> sessions = Collections.newSetFromMap(new IdentityHashMap<>());
    private final BeanFactory beans;

    Ageing(BeanFactory beans) {
        this.beans = beans;
    }

    synchronized void remember(Object httpSession) {
        if (httpSession != null) {
            Object session = field(httpSession, "session");
            sessions.add(session instanceof Proxy ? field(Proxy.getInvocationHandler(session), "session") : session);
        }
    }

    @GetMapping("/forget")
    synchronized void forget() {
        sessions.clear();
    }

    @GetMapping("/pass")
    synchronized void pass(@RequestParam("minutes") int minutes) {
        Duration time = Duration.ofMinutes(minutes);
        if (!beans.containsBean("sessionRepository")) {
            sessions.forEach(session -> ageInTomcat(session, time));
            return;
        }
        sessions.forEach(session -> ageInRequest(session, time));
        sessions.stream().map(session -> field(session, "cached.id")).collect(Collectors.toSet()).forEach(id -> ageInRedis(id, time));
    }

    private static void ageInTomcat(Object session, Duration time) {
        for (String name : Set.of(LAST_ACCESS, "thisAccessedTime")) {
            new DirectFieldAccessor(session).setPropertyValue(name, (Long) field(session, name) - time.toMillis());
        }
    }

    @SuppressWarnings("unchecked")
    private static void ageInRequest(Object session, Duration time) {
        String name = "cached." + LAST_ACCESS;
        new DirectFieldAccessor(session).setPropertyValue(name, time.subtractFrom((Instant) field(session, name)));
        ((Map<String, Object>) field(session, "delta")).computeIfPresent(LAST_ACCESS, (any, millis) -> (Long) millis - time.toMillis());
    }

    /** Uses expressions, because the kit would take a class that names RedisOperations for the app's own use of Redis. */
    private void ageInRedis(Object id, Duration time) {
        var redis = new StandardEvaluationContext(field(beans.getBean("sessionRepository"), "sessionRedisOperations"));
        redis.setVariables(Map.of("key", "spring:session:sessions:" + id, "field", LAST_ACCESS, "time", time));
        var parser = new SpelExpressionParser();
        if (parser.parseExpression("opsForHash().hasKey(#key, #field)").getValue(redis, Boolean.class)) {
            parser.parseExpression("opsForHash().put(#key, #field, opsForHash().get(#key, #field) - #time.toMillis())").getValue(redis);
            parser.parseExpression("expire(#key, getExpire(#key) - #time.seconds, T(java.util.concurrent.TimeUnit).SECONDS)").getValue(redis);
        }
    }

    private static Object field(Object owner, String name) {
        return new DirectFieldAccessor(owner).getPropertyValue(name);
    }
}
