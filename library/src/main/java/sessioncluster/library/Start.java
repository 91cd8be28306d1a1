package sessioncluster.library;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/** Spring Boot finds this class in spring.factories, and calls it for each application context. It adds no bean. */
public final class Start implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    private static final String SESSION_FILTER = "springSessionRepositoryFilter";
    private static final String REDIS_REPOSITORY = "org.springframework.session.data.redis.RedisIndexedSessionRepository";
    // One for the JVM, because an app can have several contexts.
    private static final Slot SLOT = new Slot(System.getenv(), new Heap(Heap::free));

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        SLOT.attempt("watch this version of Spring", () -> {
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

    /** With lazy initialization, Spring would create the filter at the first request, which is too late for a swap. */
    private static void makeSessionFilterEager(ConfigurableListableBeanFactory beans) {
        if (beans.containsBeanDefinition(SESSION_FILTER)) {
            beans.getBeanDefinition(SESSION_FILTER).setLazyInit(false);
        }
    }
}
