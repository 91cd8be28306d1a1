package sessioncluster.loader;

import java.io.File;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.security.ProtectionDomain;
import java.util.Map;
import java.util.Set;
import java.util.jar.JarFile;

/**
 * A Java agent that loads the kit's library.jar into the app. The agent adds library.jar to Spring Boot's class loader.
 * The agent implements ClassFileTransformer only to find that class loader, and changes no class. library.jar must be
 * in the same folder as the agent's JAR.
 *
 * <p>library.jar can't be the Java agent itself, because it uses Spring's classes. Agents are loaded by the system
 * class loader, which can't see the classes inside a fat JAR.
 *
 * <p>The agent's argument may name one more JAR to add. `session-cluster check` loads its probe that way.
 */
public final class Loader implements ClassFileTransformer {

    private static final String SPRING_BOOT = "org.springframework.boot.SpringApplication";
    private static final String SPRING_BOOT_INTERNAL = SPRING_BOOT.replace('.', '/');
    private static final String LIBRARY_CLASS = "sessioncluster/library/Start.class";
    private static final String NESTED_ONLY_FIELD = "nestedOnlyOptimizedLoader";

    private final Instrumentation jvm;
    private final String furtherJar;

    private Loader(Instrumentation jvm, String furtherJar) {
        this.jvm = jvm;
        this.furtherJar = furtherJar;
    }

    public static void premain(String argument, Instrumentation jvm) {
        MemoryWatch.start();
        Loader agent = new Loader(jvm, argument);
        // A JVM with an AOT cache loads the app's classes before it calls its agents.
        for (Class<?> type : jvm.getAllLoadedClasses()) {
            if (type.getName().equals(SPRING_BOOT)) {
                agent.addLibraryOrLog(type.getClassLoader());
                return;
            }
        }
        jvm.addTransformer(agent);
    }

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] code) {
        if (SPRING_BOOT_INTERNAL.equals(name)) {
            jvm.removeTransformer(this);
            addLibraryOrLog(loader);
        }
        return null;
    }

    private void addLibraryOrLog(ClassLoader loader) {
        try {
            addLibrary(loader);
        } catch (Exception | LinkageError failure) {
            System.err.println("session-cluster: cannot load library.jar: " + failure);
        }
    }

    private void addLibrary(ClassLoader loader) throws Exception {
        File own = new File(Loader.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        add(loader, new File(own.getParentFile(), "library.jar"));
        if (loader.getResource(LIBRARY_CLASS) == null) {
            throw new IllegalStateException(loader.getClass().getName() + " ignores added JARs");
        }
        if (furtherJar != null) {
            add(loader, new File(furtherJar));
        }
    }

    private void add(ClassLoader loader, File jar) throws Exception {
        try (JarFile archive = new JarFile(jar)) {
            if (loader == ClassLoader.getSystemClassLoader()) {
                jvm.appendToSystemClassLoaderSearch(archive);
            } else {
                addUrl((URLClassLoader) loader, jar.toURI().toURL());
                searchAddedUrls(loader);
            }
        }
    }

    /** Adds a JAR to the class loader of Boot's launcher, by reflection because addURL isn't public. */
    private void addUrl(URLClassLoader launcher, URL jar) throws ReflectiveOperationException {
        Map<String, Set<Module>> opened = Map.of("java.net", Set.of(Loader.class.getModule()));
        jvm.redefineModule(URLClassLoader.class.getModule(), Set.of(), Map.of(), opened, Set.of(), Map.of());
        Method add = URLClassLoader.class.getDeclaredMethod("addURL", URL.class);
        add.setAccessible(true);
        add.invoke(launcher, jar);
    }

    /**
     * Turns off a shortcut of Boot 4.2's launcher, which searches only the JARs inside the app's archive. Without that
     * field's value, the launcher searches all its URLs, as it does for an app with a loader.path.
     */
    private static void searchAddedUrls(ClassLoader launcher) throws IllegalAccessException {
        for (Class<?> type = launcher.getClass(); type != URLClassLoader.class; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equals(NESTED_ONLY_FIELD)) {
                    field.setAccessible(true);
                    field.set(launcher, null);
                }
            }
        }
    }
}
