package sessioncluster.probe;

import java.io.File;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Tells the app's own classes from those of its libraries. */
class OwnCode {

    private static final String FOLDER = System.getProperty("probe.classes");
    // Other modules of the app are libraries with the package of its main class.
    private static final String PACKAGE = System.getProperty("probe.package") + ".";
    private static final Map<String, Boolean> KNOWN = new ConcurrentHashMap<>();

    static boolean has(String className) {
        return KNOWN.computeIfAbsent(className, name -> !name.contains("$$")
            && (name.startsWith(PACKAGE) || new File(FOLDER, name.replace('.', '/') + ".class").exists()));
    }

    /** Returns the app's line that has made a call; "" if a library has made it by itself. */
    static String caller(Stream<StackTraceElement> stack) {
        return stack
            .takeWhile(frame -> !frame.getClassName().contains("FilterChain"))
            .filter(frame -> has(frame.getClassName()))
            .map(frame -> frame.getClassName() + "." + frame.getMethodName() + ", line " + frame.getLineNumber())
            .findFirst().orElse("");
    }
}
