package sessioncluster.library;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * The entry point of the library (the kit's Java code inside the app). Spring Boot finds this class in
 * spring.factories, and calls it for each application context. The class registers the library's listener and
 * post-processors, but adds no bean.
 */
public final class Start implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    private static final String SESSION_FILTER = "springSessionRepositoryFilter";
    private static final String REDIS_REPOSITORY = "org.springframework.session.data.redis.RedisIndexedSessionRepository";
    // The library's JVM-wide state. The field is static, because all application contexts must share this state.
    static final Slot SLOT = new Slot(System.getenv(), new Heap(Heap::free));

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        SLOT.attempt(Hook.SPRING, Hook.SPRING.task, () -> {
            SLOT.code.addCaller();
            SLOT.singletons.add(context);
            SpringHooks hooks = new SpringHooks(SLOT, context);
            context.getBeanFactory().addBeanPostProcessor(hooks);
            context.addApplicationListener(hooks);
            context.addBeanFactoryPostProcessor(Start::makeSessionFilterEager);
            if (!ClassUtils.isPresent(REDIS_REPOSITORY, context.getClassLoader())) {
                SLOT.description.addFlag("memoryonly");
            }
            context.addBeanFactoryPostProcessor(
                    beans -> Tasks.attempt("look for unused Redis beans", () -> UnusedRedisBeans.makeLazy(beans)));
        });
    }

    /**
     * Exempts Spring Session's filter from lazy initialization. Moving sessions into or out of Redis needs the filter
     * before the first request.
     */
    private static void makeSessionFilterEager(ConfigurableListableBeanFactory beans) {
        if (beans.containsBeanDefinition(SESSION_FILTER)) {
            beans.getBeanDefinition(SESSION_FILTER).setLazyInit(false);
        }
    }
}
