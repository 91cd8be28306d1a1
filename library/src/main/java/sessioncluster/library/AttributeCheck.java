package sessioncluster.library;

import java.util.List;
import java.util.Map;
import org.springframework.core.NestedExceptionUtils;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.RoundTrip;
import sessioncluster.library.redis.AttributeSerializer;

/** Lets the probe of `session-cluster check` run the test that a swap runs, so that both give the same advice. */
public final class AttributeCheck {

    private AttributeCheck() {
    }

    /**
     * Returns the severity, the reason and the remedy if Redis can't keep the attribute intact, or else three empty
     * strings. `repository` is Spring Session's repository for Redis, or null to assume Java's serialization.
     */
    public static List<String> faultOf(String name, Object value, Object repository) {
        RoundTrip roundTrip = repository == null ? RoundTrip.byJava(Start.JVM.copying, Thread.currentThread().getContextClassLoader())
                : new AttributeSerializer(repository).roundTrip(Start.JVM.copying);
        try {
            roundTrip.require(Map.of(name, value));
            return List.of("", "", "");
        } catch (Obstacle fault) {
            // Unlike a swap, the check has only test data, so it can show the serializer's message.
            String detail = fault.getCause() == null ? "" : " (" + NestedExceptionUtils.getMostSpecificCause(fault).getMessage() + ")";
            return List.of(fault.mayBeHarmless ? "warning" : "error", fault.reason + detail, fault.remedy);
        } catch (RuntimeException failure) {
            // The comparison runs the app's code. A failure there must not fail the request that the probe observes.
            return List.of("warning", "it could not be compared with its copy (" + failure + ")", "Store plain data in the session");
        }
    }
}
