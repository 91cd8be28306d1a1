package sessioncluster.probe;

import java.lang.instrument.Instrumentation;

/**
 * Gives the probe access to the JVM's loaded classes. This class has its own JAR, because Java agents are loaded by the
 * system class loader, whereas the rest of the probe needs the class loader of the app.
 */
public final class Agent {

    public static Instrumentation jvm;

    public static void premain(String options, Instrumentation instrumentation) {
        jvm = instrumentation;
    }
}
