package sessioncluster.library.memory;

import static sessioncluster.library.support.Types.call;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import org.apache.catalina.Manager;
import org.apache.catalina.Session;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.Packing;
import sessioncluster.library.support.Tasks;

/**
 * Adds sessions that came from another JVM to Spring Security's in-memory session registries. The sessions then count
 * towards the maximumSessions limit. This class uses reflection, because the app may lack Spring Security.
 */
public final class Logins {

    private final Set<Object> registries = new CopyOnWriteArraySet<>();
    private volatile Manager manager;

    /** Adds a registry, and registers any sessions that Tomcat has loaded before Spring created the registry. */
    public void addRegistry(Object registry) {
        registries.add(registry);
        if (manager != null) {
            registerAllOf(manager);
        }
    }

    public void registerAllOf(Manager sessions) {
        manager = sessions;
        Arrays.stream(sessions.findSessions()).forEach(this::register);
    }

    public void register(Session session) {
        registries.forEach(registry -> Tasks.attempt("tell Spring Security about a session", () -> {
            String id = session.getIdInternal();
            Object context = ((StandardSession) session).getAttribute(Packing.SECURITY_CONTEXT);
            Object user = call(call(context, "getAuthentication"), "getPrincipal");
            if (user != null && entry(registry, id) == null) {
                call(registry, "registerNewSession", id, user);
            }
        }));
    }

    public void forget(String id) {
        registries.forEach(registry -> call(registry, "removeSessionInformation", id));
    }

    /** Returns whether this JVM has a registry, and the session is not in it. */
    public boolean isUnlisted(String id) {
        return !registries.isEmpty() && registries.stream().allMatch(registry -> entry(registry, id) == null);
    }

    /** Returns whether Spring Security will log the session out at its next request. */
    public boolean isExpired(String id) {
        return registries.stream().anyMatch(registry -> isEntryExpired(entry(registry, id)));
    }

    public List<String> expiredOfSameUser(String id) {
        List<String> ids = new ArrayList<>();
        for (Object registry : registries) {
            Object user = call(entry(registry, id), "getPrincipal");
            List<?> entries = user == null ? List.of() : (List<?>) call(registry, "getAllSessions", user, true);
            entries.stream().filter(Logins::isEntryExpired).forEach(each -> ids.add((String) call(each, "getSessionId")));
        }
        return ids;
    }

    private static Object entry(Object registry, String id) {
        return call(registry, "getSessionInformation", id);
    }

    private static boolean isEntryExpired(Object entry) {
        return Boolean.TRUE.equals(call(entry, "isExpired"));
    }
}
