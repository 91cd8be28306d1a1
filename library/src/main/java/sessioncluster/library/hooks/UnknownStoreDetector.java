package sessioncluster.library.hooks;

import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.catalina.Context;
import org.apache.catalina.Manager;
import org.apache.catalina.connector.Response;
import sessioncluster.library.copying.AppState;
import sessioncluster.library.copying.CopyContext;

/**
 * Detects an unknown session store: the app sets a session cookie, but Tomcat has never had a session.
 *
 * <p>Such a cookie may as well be signed, or be a token from a database, and then a restart logs nobody out. So the
 * store counts as being in memory only if a cookie's value is a key in one of the app's maps.
 */
final class UnknownStoreDetector {

    private static final Pattern SESSION_NAME = Pattern.compile("(?i)(?<!as|pos|ob)sess|(?<![a-z])j?sid(?![a-z])");
    private static final Pattern DELETION = Pattern.compile("(?i)^[^=]*=(\"\")?(;|$)|; *max-age=0 *(;|$)");
    private static final Pattern UUID_TEXT = Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
    // One search isn't enough, because its visitor may have logged out already. Each takes some milliseconds.
    private static final int MOST_SEARCHES = 20;

    private final Context context;
    private final CopyContext copying;
    private volatile boolean hasSeenSessionCookie;
    // The value of a cookie that awaits its search, or null.
    private volatile String unsearched;
    private volatile int searchesLeft = MOST_SEARCHES;
    private boolean isInMemory;

    UnknownStoreDetector(Context context, CopyContext copying) {
        this.context = context;
        this.copying = copying;
    }

    static boolean startsSession(String setCookie) {
        return SESSION_NAME.matcher(setCookie.split("=", 2)[0]).find() && !DELETION.matcher(setCookie).find();
    }

    void inspect(Response response) {
        if (searchesLeft == 0 || unsearched != null || tomcatHadSessions()) {
            return;
        }
        for (String header : response.getHeaders("Set-Cookie")) {
            if (startsSession(header)) {
                unsearched = header.replaceFirst("^[^=]*=\"?([^;\"]*).*", "$1");
                hasSeenSessionCookie = true;
            }
        }
    }

    /** Searches the app's maps for the latest cookie. Only the report calls this, so no request waits for it. */
    boolean hasNoneInMemory() {
        String value = unsearched;
        if (value != null && searchesLeft > 0) {
            AppState state = AppState.of(copying);
            isInMemory = state.hasKey(value) || (UUID_TEXT.matcher(value).matches() && state.hasKey(UUID.fromString(value)));
            searchesLeft = isInMemory ? 0 : searchesLeft - 1;
            unsearched = null;
        }
        return !isInMemory;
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
