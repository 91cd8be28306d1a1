package sessioncluster.library.redis;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import sessioncluster.library.support.TextFiles;
import sessioncluster.library.support.Types;

/**
 * Gives Spring Session's new sessions an ID that nginx routes to this server.
 *
 * <p>While sessions move out of Redis into memory, nginx chooses the server by the first character of the session ID,
 * called the prefix. A random ID could have the prefix of another server, which may already have stopped using Redis.
 * The visitor's next request would go to that server, which wouldn't find the session.
 */
public final class IdPrefixes {
    // IDs start with a random hex digit. Even if only one of the 16 digits is assigned to this server, the chance that
    // all attempts fail is below 10^-14.
    private static final int MAX_ATTEMPTS = 500;
    private static final int MAX_RECENT_IDS = 10_000;

    private final Optional<Path> file;
    private final Deque<String> recent = new ArrayDeque<>();

    public IdPrefixes(Optional<Path> file) {
        this.file = file;
    }

    /** Changes a session's new ID until it has one of this server's prefixes, if the kit has assigned any. */
    void applyTo(Object session) {
        String prefixes = assigned();
        if (prefixes.isEmpty()) {
            return;
        }
        String id = (String) Types.call(session, "getId");
        for (int attempt = 0; attempt < MAX_ATTEMPTS && prefixes.indexOf(id.charAt(0)) < 0; attempt++) {
            id = (String) Types.call(session, "changeSessionId");
        }
        remember(id);
    }

    /**
     * Returns the most recently issued IDs that have one of this server's prefixes. The kit gives this JVM a list of
     * the sessions to move out of Redis, but visitors keep creating sessions afterwards. The caller adds the returned
     * IDs to that list, so that the newer sessions move too.
     */
    public synchronized List<String> recentIds() {
        String prefixes = assigned();
        return recent.stream().filter(id -> prefixes.indexOf(id.charAt(0)) >= 0).collect(Collectors.toList());
    }

    private synchronized void remember(String id) {
        recent.add(id);
        if (recent.size() > MAX_RECENT_IDS) {
            recent.remove();
        }
    }

    private String assigned() {
        try {
            return file.isPresent() ? TextFiles.read(file.get()) : "";
        } catch (IOException unreadable) {
            return "";
        }
    }
}
