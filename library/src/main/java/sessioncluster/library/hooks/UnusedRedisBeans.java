package sessioncluster.library.hooks;

import java.util.Arrays;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Lets an app start without Redis if it declares Redis beans, such as a RedisTemplate, but doesn't use them. This class
 * makes those beans lazy, so that Spring doesn't create them.
 *
 * <p>Spring still creates a lazy bean if another bean injects it. So an app that really needs Redis fails at start-up,
 * before it gets visitors. That failure is intended.
 */
public final class UnusedRedisBeans {

    private static final String REDIS = "org.springframework.data.redis.";
    private static final String CONNECTION_FACTORY = REDIS + "connection.RedisConnectionFactory";

    private UnusedRedisBeans() {
    }

    public static void makeLazy(ConfigurableListableBeanFactory beans) {
        if (!ClassUtils.isPresent(CONNECTION_FACTORY, beans.getBeanClassLoader())) {
            return;
        }
        Class<?> connectionFactory = ClassUtils.resolveClassName(CONNECTION_FACTORY, beans.getBeanClassLoader());
        if (beans.getBeanNamesForType(connectionFactory, true, false).length > 0) {
            return;
        }
        for (String name : beans.getBeanDefinitionNames()) {
            BeanDefinition definition = beans.getBeanDefinition(name);
            String type = typeOf(name, beans).getName();
            String configuration = definition.getFactoryBeanName();
            if (type.startsWith(REDIS + "core.")) {
                definition.setLazyInit(true);
            }
            // @EnableRedisRepositories adds this lifecycle bean, and Spring starts a lifecycle singleton even if it is
            // lazy. Making the bean a prototype keeps Spring from creating it.
            if (type.equals(REDIS + "core.RedisKeyValueAdapter") && !hasRepositories(beans)) {
                definition.setScope(BeanDefinition.SCOPE_PROTOTYPE);
            }
            // Without Redis, Spring can't create a configuration class that injects the connection factory. So make
            // that class lazy, along with the Redis and Spring Session beans that it declares, such as serializers.
            boolean isForRedis = type.startsWith(REDIS) || type.startsWith("org.springframework.session.");
            if (isForRedis && configuration != null && hasField(typeOf(configuration, beans), connectionFactory)) {
                definition.setLazyInit(true);
                beans.getBeanDefinition(configuration).setLazyInit(true);
            }
        }
    }

    private static boolean hasRepositories(ConfigurableListableBeanFactory beans) {
        return Arrays.stream(beans.getBeanDefinitionNames()).map(name -> beans.getBeanDefinition(name).getBeanClassName())
                .anyMatch((REDIS + "repository.support.RedisRepositoryFactoryBean")::equals);
    }

    private static Class<?> typeOf(String name, ConfigurableListableBeanFactory beans) {
        Class<?> type = beans.getType(name, false);
        return type == null ? Object.class : ClassUtils.getUserClass(type);
    }

    /**
     * Returns whether the class `configuration` declares a field of the given type.
     *
     * <p>Always returns false for the configuration classes of Spring Session, so that they are never made lazy. An app
     * that enables Spring Session without Redis must fail at start-up, and lazy beans could hide that failure.
     */
    private static boolean hasField(Class<?> configuration, Class<?> type) {
        return !configuration.getName().startsWith("org.springframework.session.")
                && Arrays.stream(configuration.getDeclaredFields()).anyMatch(field -> type.isAssignableFrom(field.getType()));
    }
}
