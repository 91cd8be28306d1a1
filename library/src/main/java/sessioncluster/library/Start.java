package sessioncluster.library;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;
import sessioncluster.library.copying.Heap;
import sessioncluster.library.hooks.JvmState;
import sessioncluster.library.hooks.PropertyHooks;
import sessioncluster.library.hooks.PropertyQuery;
import sessioncluster.library.hooks.SpringHooks;
import sessioncluster.library.hooks.UnusedRedisBeans;
import sessioncluster.library.schema.SchemaGuard;
import sessioncluster.library.slot.Hook;
import sessioncluster.library.support.Tasks;

/**
 * The entry point of the library. Spring Boot finds this class in spring.factories, and calls it for each application
 * context. The class registers the library's listener and post-processors, but adds no bean. Don't rename this class,
 * because a running JVM may read spring.factories again after an upgrade has replaced the JAR.
 */
public final class Start implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    private static final String SESSION_FILTER = "springSessionRepositoryFilter";
    private static final String REDIS_REPOSITORY = "org.springframework.session.data.redis.RedisIndexedSessionRepository";
    // The field is static, because all application contexts must share this state.
    static final JvmState JVM = new JvmState(System.getenv(), new Heap(Heap::free));

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        // Unlike the hooks below, the guard is not optional: without it, the app could lose its data.
        context.getBeanFactory().addBeanPostProcessor(new SchemaGuard(context, System.getenv()));
        if (PropertyQuery.isAsked()) {
            PropertyQuery.answerIn(context);
            return;
        }
        JVM.slot.attempt(Hook.SPRING, Hook.SPRING.task, () -> {
            JVM.copying.code.addCaller();
            JVM.copying.singletons.add(context);
            context.getBeanFactory().addBeanPostProcessor(new PropertyHooks(JVM.slot, context));
            SpringHooks hooks = new SpringHooks(JVM, context);
            context.getBeanFactory().addBeanPostProcessor(hooks);
            context.addApplicationListener(hooks);
            context.addBeanFactoryPostProcessor(Start::makeSessionFilterEager);
            if (!ClassUtils.isPresent(REDIS_REPOSITORY, context.getClassLoader())) {
                JVM.slot.description.addFlag("memoryonly");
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
