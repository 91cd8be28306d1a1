package sessioncluster.library;

import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/** Spring Boot finds this class in spring.factories, and calls it for each application context. It adds no bean. */
public final class Start implements ApplicationContextInitializer<ConfigurableApplicationContext> {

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
        });
    }
}
