package kit.counter;

import java.io.Serializable;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.*;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.cache.annotation.*;
import org.springframework.context.annotation.*;
import org.springframework.data.redis.cache.*;
import org.springframework.data.redis.connection.*;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.*;
import org.springframework.data.redis.listener.*;
import org.springframework.data.redis.repository.configuration.EnableRedisRepositories;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.data.repository.CrudRepository;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.data.redis.config.annotation.web.http.EnableRedisHttpSession;
import org.springframework.session.web.http.*;
import org.springframework.stereotype.Component;

// Redis code as apps write it. Each test adds some of these classes to the counter app.

@Configuration
@EnableRedisRepositories
class Template {
    @Bean
    RedisTemplate<String, Object> redisTemplate(RedisConnectionFactory factory) {
        var template = new RedisTemplate<String, Object>();
        template.setConnectionFactory(factory);
        return template;
    }

    @Bean
    ValueOperations<String, Object> values(RedisTemplate<String, Object> template) {
        return template.opsForValue();
    }
}

@Configuration
class FactoryInField {
    @Autowired
    LettuceConnectionFactory factory;

    @Bean
    StringRedisTemplate stringRedisTemplate() {
        return new StringRedisTemplate(factory);
    }

    @Bean
    RedisSerializer<Object> valueSerializer() {
        return RedisSerializer.java();
    }

    @Bean
    CookieSerializer ownCookieSerializer() {
        return new DefaultCookieSerializer();
    }
}

@Configuration
class OwnFactory {
    @Bean
    LettuceConnectionFactory factory(
            @Value("${spring.data.redis.host}") String host,
            @Value("${spring.data.redis.port}") int port,
            @Value("${spring.data.redis.username:}") String username,
            @Value("${spring.data.redis.password:}") String password) {
        var server = new RedisStandaloneConfiguration(host, port);
        server.setUsername(username);
        server.setPassword(password);
        return new LettuceConnectionFactory(server);
    }
}

@Component
class Stock {
    Stock(StringRedisTemplate template) {
        template.opsForValue().set("shop:stock", "7");
    }
}

@RedisHash("shop:coupons")
class Coupon {
    String id = "spring";
}

interface Coupons extends CrudRepository<Coupon, String> {
}

@Component
class Campaign {
    Campaign(Coupons coupons) {
        coupons.save(new Coupon());
    }
}

@Configuration
@EnableCaching
class Caches {
    @Bean
    RedisCacheManager cacheManager(RedisConnectionFactory factory) {
        return RedisCacheManager.create(factory);
    }
}

@Configuration
class Seeding {
    @Bean
    Runnable seed(StringRedisTemplate template) {
        return () -> template.opsForValue().set("shop:seeded", "yes");
    }
}

@Configuration
@EnableCaching
class Offers {
    @Cacheable("offers")
    List<Offer> all() {
        return List.of();
    }

    @Cacheable("offers")
    Bargain best(Offers unused) {
        return new Bargain();
    }
}

record Offer(int price) {
}

class Stored implements Serializable {
}

class Bargain extends Stored {
}

@Configuration
class PrefixedKeys {
    @Bean
    RedisCacheConfiguration keys() {
        return RedisCacheConfiguration.defaultCacheConfig().prefixCacheNameWith("shop:");
    }
}

@Configuration
class ComputedKeys {
    @Bean
    RedisCacheConfiguration keys() {
        return RedisCacheConfiguration.defaultCacheConfig().computePrefixWith(name -> name + ":");
    }
}

@Configuration
class Listener {
    @Bean
    RedisMessageListenerContainer container(RedisConnectionFactory factory) {
        var container = new RedisMessageListenerContainer();
        container.setConnectionFactory(factory);
        container.addMessageListener((message, pattern) -> { }, new ChannelTopic("news"));
        return container;
    }
}

@Component
class SessionList {
    SessionList(FindByIndexNameSessionRepository<?> sessions) {
    }
}

@Component
class OptionalSessionList {
    OptionalSessionList(ObjectProvider<FindByIndexNameSessionRepository<?>> sessions) {
        sessions.getIfAvailable();
    }
}

@Configuration
@EnableRedisHttpSession
class Annotated {
}

@Configuration
@Profile({"cloud", "redis & !dev"})
class BehindProfile {
    @Configuration
    @EnableRedisHttpSession
    class Sessions {
    }
}

@Configuration
@ConditionalOnProperty("sessions.shared")
@EnableRedisHttpSession
class BehindProperty {
}
