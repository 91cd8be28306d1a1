package sessioncluster.library.hooks;

import static sessioncluster.library.support.Types.call;
import static sessioncluster.library.support.Types.isA;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.Environment;
import org.springframework.util.unit.DataSize;
import sessioncluster.library.slot.Description;

/**
 * Reports the properties that nginx, systemd and the health checks must follow. It reads only this fixed list, because
 * other properties may be secrets.
 */
final class PropertyFinder {

    private static final List<String> SERVLET_SIZES = List.of("spring.servlet.multipart.max-file-size",
            "spring.servlet.multipart.max-request-size", "server.tomcat.max-http-form-post-size");
    private static final List<String> WEBFLUX_SIZES = List.of("spring.webflux.multipart.max-disk-usage-per-part",
            "spring.codec.max-in-memory-size", "spring.http.codecs.max-in-memory-size");
    private static final List<String> COOKIE_ATTRIBUTES =
            List.of("path", "domain", "max-age", "partitioned", "http-only", "secure");
    private static final Duration SPRINGS_TIMEOUT = Duration.ofMinutes(30);
    private static final long UNLIMITED = -1;

    private final Predicate<Object> isMultipartLimit =
            isA("jakarta.servlet.MultipartConfigElement").or(isA("javax.servlet.MultipartConfigElement"));

    private final Description description;
    private final Environment environment;
    /** The largest upload so far, in bytes. Beans are created in any order, and each may raise it. */
    private long largestUpload;
    private boolean hasSpringSession;

    PropertyFinder(Description description, Environment environment) {
        this.description = description;
        this.environment = environment;
    }

    void meetWebServer() {
        description.setProperty("contextpath", contextPath() + "/");
        description.setProperty("startpage", contextPath() + servletPath() + "/");
        recordTimeout();
        recordUploads((isServlet() ? SERVLET_SIZES : WEBFLUX_SIZES).stream()
                .flatMap(name -> value(name).stream()).mapToLong(size -> DataSize.parse(size.replace(" ", "")).toBytes()));
        duration("spring.lifecycle.timeout-per-shutdown-phase", ChronoUnit.MILLIS)
                .ifPresent(time -> description.setProperty("shutdown", seconds(time)));
        for (String attribute : COOKIE_ATTRIBUTES) {
            value(sessionProperty("cookie." + attribute))
                    .ifPresent(value -> description.setProperty("cookieattribute " + attribute, value));
        }
    }

    void meetSpringSession() {
        hasSpringSession = true;
        recordTimeout();
    }

    /** The app's code may set the upload limits without any property. */
    void meet(Object bean) {
        if (isMultipartLimit.test(bean)) {
            recordUploads(Stream.of("getMaxFileSize", "getMaxRequestSize").mapToLong(name -> (Long) call(bean, name)));
        }
    }

    /** Each web framework ignores the others' properties, which an app may set all the same. */
    String contextPath() {
        return path(isServlet() ? "server.servlet.context-path" : "spring.webflux.base-path");
    }

    String servletPath() {
        return isServlet() ? path("spring.mvc.servlet.path") : "";
    }

    String path(String property) {
        return normalized(value(property).orElse(""));
    }

    /** Returns a path with a leading slash and no trailing one, or "" for the root. */
    static String normalized(String path) {
        // The kit would skip a line with other characters, and conclude that the app has no such path.
        String printable = path.strip().replaceAll("[^ -~]", "?");
        return ("/" + printable.replaceAll("^/", "")).replaceAll("/$", "");
    }

    private void recordTimeout() {
        Optional<Duration> ofSpringSession =
                hasSpringSession ? duration("spring.session.timeout", ChronoUnit.SECONDS) : Optional.empty();
        Duration timeout = ofSpringSession.or(() -> duration(sessionProperty("timeout"), ChronoUnit.SECONDS)).orElse(SPRINGS_TIMEOUT);
        description.setProperty("timeout", seconds(timeout));
    }

    private void recordUploads(LongStream limits) {
        largestUpload = limits.reduce(largestUpload, (one, other) -> one < 0 || other < 0 ? UNLIMITED : Math.max(one, other));
        description.setProperty("upload", Long.toString(largestUpload));
    }

    private String sessionProperty(String name) {
        return (isServlet() ? "server.servlet.session." : "server.reactive.session.") + name;
    }

    private boolean isServlet() {
        return isA("org.springframework.web.context.ConfigurableWebEnvironment").test(environment);
    }

    private Optional<Duration> duration(String property, ChronoUnit defaultUnit) {
        return value(property).map(text -> DurationStyle.detectAndParse(text, defaultUnit));
    }

    /** Unlike Environment.getProperty, the binder tolerates an unresolved placeholder, as Spring Boot itself does. */
    private Optional<String> value(String property) {
        return Optional.of(Binder.get(environment).bind(property, String.class).orElse("").strip()).filter(text -> !text.isEmpty());
    }

    private static String seconds(Duration time) {
        return Long.toString(time.plusMillis(999).toSeconds());
    }
}
