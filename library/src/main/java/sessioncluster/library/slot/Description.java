package sessioncluster.library.slot;

import java.nio.file.Path;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Writes the file that tells the kit which web server, session store, other components and properties the app has, and
 * whether the app is ready. library/README.md describes the file's lines.
 */
public final class Description {

    public static final String TASK = "describe the app";
    // The version of the files and requests with which the kit and the JVMs talk to each other (library/README.md).
    private static final String PROTOCOL = "1";
    // The kit reads only the beginning of a large file.
    private static final int MOST_UNREADABLE = 30;
    private static final int MOST_JOBS = 10;

    private final Optional<Path> file;
    private final Set<String> locations = new LinkedHashSet<>();
    private final Map<String, String> properties = new LinkedHashMap<>();
    private final Set<String> flags = new LinkedHashSet<>();
    private final Set<String> unreadable = new LinkedHashSet<>();
    private final Set<String> unlockedJobs = new LinkedHashSet<>();
    private final Set<Hook> broken = EnumSet.noneOf(Hook.class);
    private String server = "";
    private String store = "";
    private String containerCookie = "";
    // The name of the session cookie, if a framework (Spring Session, WebFlux or Shiro) manages the sessions. The
    // Optional is empty without such a framework. It contains "" if the framework's cookie name is unknown.
    private Optional<String> frameworkCookie = Optional.empty();
    private String cookieScope = "";
    private String actuator = "";
    private boolean isReady;

    Description(Optional<Path> file) {
        this.file = file;
    }

    public synchronized void setServer(String name) {
        server = name;
        write();
    }

    /** Records the session store, if the sessions are not in the web server's memory. */
    public synchronized void setStore(String name) {
        store = name;
        write();
    }

    /**
     * Records the name of the servlet container's session cookie. The first name recorded wins.
     *
     * <p>With Tomcat, this method is called twice. The first name comes from Tomcat's configuration. The second name
     * comes from the Servlet API, and is less reliable.
     */
    public synchronized void setContainerCookie(String name) {
        if (containerCookie.isEmpty()) {
            containerCookie = name;
            write();
        }
    }

    public synchronized void setLibraryCookie(String name) {
        frameworkCookie = Optional.of(name);
        write();
    }

    public synchronized void setCookieScope(String attributes) {
        cookieScope = attributes;
        write();
    }

    public synchronized void setProperty(String key, String value) {
        properties.put(key, value);
        write();
    }

    public synchronized void addFlag(String name) {
        flags.add(name);
        write();
    }

    synchronized void addBroken(Hook hook) {
        if (broken.add(hook)) {
            write();
        }
    }

    public synchronized void addUnreadable(String fault) {
        if (unreadable.size() < MOST_UNREADABLE && unreadable.add(fault)) {
            write();
        }
    }

    public synchronized void addUnlockedJob(String name) {
        if (unlockedJobs.size() < MOST_JOBS && unlockedJobs.add(name)) {
            write();
        }
    }

    public synchronized boolean works(Hook hook) {
        return !broken.contains(hook);
    }

    /** Returns whether the app has one of Spring Session's Redis repositories for servlets, known or not. */
    public synchronized boolean hasRedisRepository() {
        return store.matches("Redis([A-Z]\\w*)?SessionRepository");
    }

    public synchronized void setActuator(String portAndPath) {
        actuator = portAndPath;
        write();
    }

    public synchronized void addMigrations(String tool, String location) {
        locations.add(tool + " " + location);
        write();
    }

    public synchronized void setReady(boolean value) {
        isReady = value;
        write();
    }

    private void write() {
        StringBuilder lines = new StringBuilder("ready " + (isReady ? 1 : 0) + "\n");
        add(lines, "protocol", PROTOCOL);
        add(lines, "server", server);
        add(lines, "sessions", store.isEmpty() ? "memory" : store);
        add(lines, "cookie", frameworkCookie.orElse(containerCookie));
        add(lines, "cookiescope", cookieScope);
        flags.forEach(name -> add(lines, name, "1"));
        broken.forEach(hook -> add(lines, "broken", hook.code()));
        add(lines, "actuator", actuator);
        properties.forEach((key, value) -> add(lines, key, value));
        locations.forEach(location -> add(lines, "migrations", location));
        unlockedJobs.forEach(name -> add(lines, "unlocked", name));
        unreadable.forEach(fault -> add(lines, "unreadable", fault));
        file.ifPresent(path -> Tasks.attempt(TASK, () -> TextFiles.replace(path, lines.toString())));
    }

    private static void add(StringBuilder lines, String key, String value) {
        if (!value.isEmpty()) {
            lines.append(key).append(' ').append(value.replace('\n', ' ')).append('\n');
        }
    }
}
