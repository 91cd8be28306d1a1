package sessioncluster.probe;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import org.springframework.util.ReflectionUtils;

/** Accesses the app's optional libraries by reflection. A missing object, method or field yields null. */
class Libraries {

    static Object call(Object target, String name, Object... arguments) {
        for (Method method : target == null ? new Method[0] : target.getClass().getMethods()) {
            if (method.getName().equals(name) && method.getParameterCount() == arguments.length
                    && method.trySetAccessible()) {
                return ReflectionUtils.invokeMethod(method, target, arguments);
            }
        }
        return null;
    }

    static Object field(Object target, String name) {
        Field field = target == null ? null : ReflectionUtils.findField(target.getClass(), name);
        return field != null && field.trySetAccessible() ? ReflectionUtils.getField(field, target) : null;
    }
}
