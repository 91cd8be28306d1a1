package sessioncluster.library;

import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.function.Predicate;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Recognizes and calls objects by name, because the app may lack their types. */
final class Types {

    private Types() {
    }

    static Predicate<Object> isA(String type) {
        try {
            return Class.forName(type, false, Types.class.getClassLoader())::isInstance;
        } catch (ClassNotFoundException | LinkageError absent) {
            return bean -> false;
        }
    }

    /** Returns an abstract method of an interface. Later versions may add default ones with the same name. */
    static Method method(String type, String name) {
        return Arrays.stream(ClassUtils.resolveClassName(type, Types.class.getClassLoader()).getMethods())
                .filter(each -> each.getName().equals(name) && !each.isDefault()).findFirst().orElseThrow();
    }

    /** Returns null without a target. */
    static Object call(Object target, String name, Object... arguments) {
        if (target == null) {
            return null;
        }
        Method method = ReflectionUtils.findMethod(target.getClass(), name, (Class<?>[]) null);
        ReflectionUtils.makeAccessible(method);
        return ReflectionUtils.invokeMethod(method, target, arguments);
    }
}
