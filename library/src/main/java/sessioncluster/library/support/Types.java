package sessioncluster.library.support;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import java.util.function.Predicate;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reflection helpers that refer to types and methods by name, because the app's class path may lack the types. */
public final class Types {

    private Types() {
    }

    public static Predicate<Object> isA(String type) {
        try {
            return Class.forName(type, false, Types.class.getClassLoader())::isInstance;
        } catch (ClassNotFoundException | LinkageError absent) {
            return bean -> false;
        }
    }

    /**
     * Returns the abstract method {@code name} of the interface {@code type}. Default methods are skipped, because a
     * newer version of the interface may add a default method with the same name.
     */
    public static Method method(String type, String name) {
        return Arrays.stream(ClassUtils.resolveClassName(type, Types.class.getClassLoader()).getMethods())
                .filter(each -> each.getName().equals(name) && !each.isDefault()).findFirst().orElseThrow();
    }

    /** Calls a method by name and returns the result. Returns null if `target` is null. */
    public static Object call(Object target, String name, Object... arguments) {
        if (target == null) {
            return null;
        }
        Method method = ReflectionUtils.findMethod(target.getClass(), name, (Class<?>[]) null);
        ReflectionUtils.makeAccessible(method);
        return ReflectionUtils.invokeMethod(method, target, arguments);
    }

    public static Object field(Object target, String name) {
        return new DirectFieldAccessor(target).getPropertyValue(name);
    }

    public static void setField(Object target, String name, Object value) {
        new DirectFieldAccessor(target).setPropertyValue(name, value);
    }

    public static Object implement(Class<?> type, InvocationHandler handler) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
    }
}
