package sessioncluster.library.copying;

import java.security.CodeSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.regex.Pattern;

/** Decides whether a class is the app's own code, rather than part of the JDK or of a third-party dependency. */
public final class AppCode {

    private static final Pattern NOT_KIT_OR_BOOT = Pattern.compile("^(?!sessioncluster\\.|org\\.springframework\\.boot\\.)");

    private final List<Class<?>> mainClasses = new CopyOnWriteArrayList<>();
    private final ClassValue<Shape> shapes = new ClassValue<>() {
        @Override
        protected Shape computeValue(Class<?> type) {
            return new Shape(type, AppCode.this::isOwn);
        }
    };

    static boolean isJdk(Class<?> type) {
        return type.getClassLoader() == null || type.getClassLoader() == ClassLoader.getPlatformClassLoader();
    }

    /** Finds the class that has called Spring Boot, and adds that class to `mainClasses`. */
    public void addCaller() {
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
                .walk(frames -> frames.map(StackWalker.StackFrame::getDeclaringClass)
                        .filter(type -> !isJdk(type) && NOT_KIT_OR_BOOT.matcher(type.getName()).find()).findFirst())
                .ifPresent(this::add);
    }

    public void add(Class<?> mainClass) {
        mainClasses.add(mainClass);
    }

    Shape shapeOf(Class<?> type) {
        return shapes.get(type);
    }

    boolean isOwn(Class<?> type) {
        return !isJdk(type) && !type.isArray() && mainClasses.stream().anyMatch(
                main -> type.getName().startsWith(rootPackage(main)) || Objects.equals(location(type), location(main)));
    }

    /**
     * Returns the package prefix of the app's classes, such as "com.acme." for com.acme.web.Main.
     *
     * <p>`isOwn` needs this prefix for multi-module apps. Only one module contains the main class. The remaining
     * modules are packaged as separate JARs, so their location doesn't distinguish them from third-party dependencies.
     */
    private static String rootPackage(Class<?> main) {
        String own = main.getPackageName();
        boolean hasParent = own.indexOf('.') != own.lastIndexOf('.');
        return (hasParent ? own.substring(0, own.lastIndexOf('.')) : own) + ".";
    }

    private static String location(Class<?> type) {
        CodeSource source = type.getProtectionDomain().getCodeSource();
        return source == null ? null : String.valueOf(source.getLocation());
    }
}
