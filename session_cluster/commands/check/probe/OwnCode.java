package sessioncluster.probe;

import java.io.File;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Tells the app's own classes from those of its libraries. */
class OwnCode {

    private static final String FOLDER = System.getProperty("probe.classes");
    // In a multi-module project, some of the app's classes are packaged in library JARs instead of FOLDER. So a class
    // also counts as app code if it is in the package of the main class, or in a subpackage.
    private static final String PACKAGE = System.getProperty("probe.package") + ".";
    private static final Map<String, Boolean> KNOWN = new ConcurrentHashMap<>();

    static boolean has(String className) {
        return KNOWN.computeIfAbsent(className, name -> !name.contains("$$")
            && (name.startsWith(PACKAGE) || new File(FOLDER, name.replace('.', '/') + ".class").exists()));
    }

    /** Returns the innermost line of app code in a stack trace; "" if only library code made the call. */
    static String caller(Stream<StackTraceElement> stack) {
        return stack
            .takeWhile(frame -> !frame.getClassName().contains("FilterChain"))
            .filter(frame -> has(frame.getClassName()))
            .map(frame -> frame.getClassName() + "." + frame.getMethodName() + ", line " + frame.getLineNumber())
            .findFirst().orElse("");
    }
}
