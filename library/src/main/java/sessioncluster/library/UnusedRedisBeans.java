package sessioncluster.library;

import java.util.Arrays;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Lets an app start without Redis although it declares beans such as a RedisTemplate, by making those beans lazy. If
 * another bean injects one of them, the app really uses Redis, and still fails at start-up, before it gets visitors.
 */
final class UnusedRedisBeans {

    private static final String REDIS = "org.springframework.data.redis.";
    private static final String CONNECTION_FACTORY = REDIS + "connection.RedisConnectionFactory";

    private UnusedRedisBeans() {
    }

    static void makeLazy(ConfigurableListableBeanFactory beans) {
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
            // @EnableRedisRepositories adds this lifecycle bean, and Spring starts such singletons even if they are
            // lazy.
            if (type.equals(REDIS + "core.RedisKeyValueAdapter") && !hasRepositories(beans)) {
                definition.setScope(BeanDefinition.SCOPE_PROTOTYPE);
            }
            // A configuration class that injects the connection factory can't be created, and neither can its
            // serializers.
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
     * Returns whether the configuration class has a field of the type. Spring Session's configuration classes are
     * excluded, because an app that enables Spring Session must not start half configured.
     */
    private static boolean hasField(Class<?> configuration, Class<?> type) {
        return !configuration.getName().startsWith("org.springframework.session.")
                && Arrays.stream(configuration.getDeclaredFields()).anyMatch(field -> type.isAssignableFrom(field.getType()));
    }
}
