package sessioncluster.probe;

import java.io.File;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Tells the app's own classes from those of its libraries. */
class OwnCode {

    private static final String FOLDER = System.getProperty("probe.classes");
    // The app's other modules are packaged as library JARs, so recognise them by the main class's package.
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
