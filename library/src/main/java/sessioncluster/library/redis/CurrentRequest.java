package sessioncluster.library.redis;

import java.util.function.BooleanSupplier;

/**
 * Tells the hooks in Spring Session about the request that this thread is serving. Only Tomcat's request threads have
 * such a request.
 */
public final class CurrentRequest {
    // The value of the Session-Cluster-Test header that marks a probe.
    private static final String PROBE = "probe";
    private static final ThreadLocal<CurrentRequest> CURRENT = new ThreadLocal<>();

    private final boolean isProbe;
    private final BooleanSupplier isCommitted;

    private CurrentRequest(boolean isProbe, BooleanSupplier isCommitted) {
        this.isProbe = isProbe;
        this.isCommitted = isCommitted;
    }

    public static void begin(String testHeader, BooleanSupplier isCommitted) {
        CURRENT.set(new CurrentRequest(PROBE.equals(testHeader), isCommitted));
    }

    public static void end() {
        CURRENT.remove();
    }

    static boolean isProbe() {
        CurrentRequest request = CURRENT.get();
        return request != null && request.isProbe;
    }

    /** Returns whether the response is known to be committed. */
    static boolean isCommitted() {
        CurrentRequest request = CURRENT.get();
        return request != null && request.isCommitted.getAsBoolean();
    }
}
