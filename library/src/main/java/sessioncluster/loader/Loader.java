package sessioncluster.loader;

import java.io.File;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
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
 */
public final class Loader implements ClassFileTransformer {

    private static final String SPRING_BOOT = "org/springframework/boot/SpringApplication";

    private final Instrumentation jvm;

    private Loader(Instrumentation jvm) {
        this.jvm = jvm;
    }

    public static void premain(String options, Instrumentation jvm) {
        jvm.addTransformer(new Loader(jvm));
    }

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] code) {
        if (SPRING_BOOT.equals(name)) {
            jvm.removeTransformer(this);
            try {
                addLibrary(loader);
            } catch (Exception | LinkageError failure) {
                System.err.println("session-cluster: cannot load library.jar, so sessions are unknown: " + failure);
            }
        }
        return null;
    }

    private void addLibrary(ClassLoader loader) throws Exception {
        File own = new File(Loader.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        File library = new File(own.getParentFile(), "library.jar");
        try (JarFile archive = new JarFile(library)) {
            if (loader == ClassLoader.getSystemClassLoader()) {
                jvm.appendToSystemClassLoaderSearch(archive);
            } else {
                addUrl((URLClassLoader) loader, library.toURI().toURL());
            }
        }
    }

    /** Adds the library to the class loader of Boot's launcher, by reflection because addURL isn't public. */
    private void addUrl(URLClassLoader launcher, URL library) throws ReflectiveOperationException {
        Map<String, Set<Module>> opened = Map.of("java.net", Set.of(Loader.class.getModule()));
        jvm.redefineModule(URLClassLoader.class.getModule(), Set.of(), Map.of(), opened, Set.of(), Map.of());
        Method add = URLClassLoader.class.getDeclaredMethod("addURL", URL.class);
        add.setAccessible(true);
        add.invoke(launcher, library);
    }
}
