package sessioncluster.probe;

import java.lang.reflect.Method;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.util.ReflectionUtils;

/**
 * Keeps Pulsar's listeners and readers from starting, because an unreachable broker would fail the app's start. For the
 * other brokers, Spring Boot has a property that does this (see messaging.py).
 */
class PulsarListeners implements BeanPostProcessor {

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean.getClass().getName().matches("org\\.springframework\\.pulsar\\..*ContainerFactory")) {
            Method setter = ReflectionUtils.findMethod(bean.getClass(), "setAutoStartup", Boolean.class);
            if (setter != null) {
                ReflectionUtils.invokeMethod(setter, bean, false);
            }
        }
        return bean;
    }
}
