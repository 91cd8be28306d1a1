package sessioncluster.library.swap;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.catalina.Manager;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardManager;

/**
 * Finds session IDs among a request's cookies. A session that moves between Tomcat's memory and Redis keeps its
 * original cookie, so both Tomcat's and Spring Session's formats are recognized.
 */
public final class SessionIds {
    // The two formats of a session ID. Tomcat's format is a random part, a dot and the ID of the slot that created the
    // session. Spring Session's format is a UUID. roles/lb/routes.py has the same patterns.
    private static final String OF_TOMCAT = "[0-9A-Za-z]{16,}\\.[0-9a-f]{8,10}";
    private static final String OF_SPRING = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
    private static final Pattern TOMCAT_COOKIE = Pattern.compile("=(" + OF_TOMCAT + ")(?:;|$)");
    // Matches a cookie value that starts with Spring Session's UUID, plain or in base64. The rest of the value is
    // ignored, because the app may append a jvmRoute.
    private static final Pattern SPRING_COOKIE = Pattern.compile("=(?:(" + OF_SPRING + ")|([0-9A-Za-z]{11}t[0-9A-Za-z]{36}))");
    // Limits the lookups in Redis for one request.
    private static final int MAX_TOMCAT_COOKIES = 3;

    private SessionIds() {
    }

    static boolean canMove(String id) {
        return id.matches(OF_TOMCAT) || id.matches(OF_SPRING);
    }

    static String cookiesOf(Request request) {
        return Objects.requireNonNullElse(request.getCoyoteRequest().getHeader("Cookie"), "");
    }

    static Stream<String> ofTomcat(Request request) {
        return TOMCAT_COOKIE.matcher(cookiesOf(request)).results().limit(MAX_TOMCAT_COOKIES).map(found -> found.group(1));
    }

    /**
     * Returns the IDs to look up in Redis for a session that has moved there from Tomcat's memory. Such a session
     * normally keeps the ID in its cookie, but kit version 0.4.0 stored it under a hash of that ID.
     */
    static Stream<String> movedIntoRedis(Request request) {
        return Stream.concat(ofTomcat(request), ofTomcat(request).map(SessionIds::derivedFrom));
    }

    static Set<String> all(Request request) {
        return Stream.concat(ofSpring(request), movedIntoRedis(request)).collect(Collectors.toSet());
    }

    /**
     * Lets Tomcat find a session that has moved from Redis into memory. If a cookie refers to a moved session, that
     * session's ID becomes the requested session ID. Does nothing if Tomcat's cookie already refers to a live session.
     */
    public static void resolve(Request request) throws IOException {
        Manager manager = request.getContext() == null ? null : request.getContext().getManager();
        if (manager == null || manager.getClass() != StandardManager.class || manager.findSession(request.getRequestedSessionId()) != null) {
            return;
        }
        for (String id : Stream.concat(ofSpring(request), ofTomcat(request).map(SessionIds::derivedFrom)).toArray(String[]::new)) {
            if (manager.findSession(id) != null) {
                request.setRequestedSessionId(id);
                request.setRequestedSessionCookie(true);
                return;
            }
        }
    }

    private static Stream<String> ofSpring(Request request) {
        return SPRING_COOKIE.matcher(cookiesOf(request)).results().map(found -> found.group(1) != null ? found.group(1)
                : new String(Base64.getDecoder().decode(found.group(2)), StandardCharsets.ISO_8859_1));
    }

    /** Returns the ID that kit version 0.4.0 gave a session when it moved the session into Redis. */
    private static String derivedFrom(String tomcatId) {
        try {
            ByteBuffer hash = ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(tomcatId.getBytes(StandardCharsets.UTF_8)));
            return new UUID(hash.getLong(), hash.getLong()).toString();
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
