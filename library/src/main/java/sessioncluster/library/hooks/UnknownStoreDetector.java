package sessioncluster.library.hooks;

import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.catalina.Context;
import org.apache.catalina.Manager;
import org.apache.catalina.connector.Response;

/** Detects an unknown session store: the app sets a session cookie, but Tomcat has never had a session. */
final class UnknownStoreDetector {

    private static final Pattern SESSION_NAME = Pattern.compile("(?i)(?<!as|pos|ob)sess|(?<![a-z])j?sid(?![a-z])");
    private static final Pattern DELETION = Pattern.compile("(?i)^[^=]*=(\"\")?(;|$)|; *max-age=0 *(;|$)");

    private final Context context;
    private volatile boolean hasSeenSessionCookie;

    UnknownStoreDetector(Context context) {
        this.context = context;
    }

    static boolean startsSession(String setCookie) {
        return SESSION_NAME.matcher(setCookie.split("=", 2)[0]).find() && !DELETION.matcher(setCookie).find();
    }

    void inspect(Response response) {
        if (!hasSeenSessionCookie && !tomcatHadSessions()
                && response.getHeaders("Set-Cookie").stream().anyMatch(UnknownStoreDetector::startsSession)) {
            hasSeenSessionCookie = true;
        }
    }

    Optional<String> reason() {
        return hasSeenSessionCookie && !tomcatHadSessions()
                ? Optional.of("the app sets a session cookie that is not Tomcat's")
                : Optional.empty();
    }

    private boolean tomcatHadSessions() {
        Manager manager = context.getManager();
        return manager.getActiveSessions() + manager.getExpiredSessions() > 0;
    }
}
