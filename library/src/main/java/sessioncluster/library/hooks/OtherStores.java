package sessioncluster.library.hooks;

import static sessioncluster.library.support.Types.call;
import static sessioncluster.library.support.Types.field;
import static sessioncluster.library.support.Types.isA;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import sessioncluster.library.redis.RepositoryCalls;
import sessioncluster.library.support.Tasks;

/**
 * Tells whether a store of Spring Session or WebFlux has no session in this JVM's memory, so that a restart ends none.
 * A store of an unknown type may always have some.
 */
final class OtherStores {

    private static final Pattern OF_OTHER_SERVER = Pattern.compile("org\\.(springframework|mongodb|redisson)\\..*(Redis|Mongo)\\w*Repository");
    private static final Pattern DATABASE_IN_MEMORY =
            Pattern.compile("(?i):(h2:(\\w+:)?mem|hsqldb:(mem|res|\\.$)|derby:memory|sqlite:($|.*(:memory:|mode=memory)))");

    private OtherStores() {
    }

    static BooleanSupplier ofWebFlux(Object sessionManager) {
        Object store = call(sessionManager, "getSessionStore");
        if (isA("org.springframework.session.web.server.session.SpringSessionWebSessionStore").test(store)) {
            return ofRepository(RepositoryCalls.targetOf(field(store, "sessions")));
        }
        if (!isA("org.springframework.web.server.session.InMemoryWebSessionStore").test(store)) {
            return () -> false;
        }
        // The store removes expired sessions only when a request asks for a session.
        return () -> ((Map<?, ?>) call(store, "getSessions")).values().stream().allMatch(session -> (Boolean) call(session, "isExpired"));
    }

    static BooleanSupplier ofRepository(Object repository) {
        if (isA("org.springframework.session.jdbc.JdbcIndexedSessionRepository").test(repository)) {
            return ofDatabase(call(field(repository, "jdbcOperations"), "getDataSource"));
        }
        for (Class<?> type = repository.getClass(); type != null; type = type.getSuperclass()) {
            if (OF_OTHER_SERVER.matcher(type.getName()).matches()) {
                return () -> true;
            }
            if (type.getSimpleName().matches("Hazelcast\\w*SessionRepository")) {
                boolean isClient = field(repository, "hazelcastInstance").getClass().getName().startsWith("com.hazelcast.client.");
                return () -> isClient;
            }
        }
        return () -> false;
    }

    static boolean isInMemory(String databaseUrl) {
        return DATABASE_IN_MEMORY.matcher(databaseUrl).find();
    }

    /** Only a connection knows the URL of every kind of DataSource. It has its own thread, because the database may be down. */
    private static BooleanSupplier ofDatabase(Object dataSource) {
        AtomicReference<String> url = new AtomicReference<>();
        Tasks.everySecond("ask the sessions' database for its URL", () -> {
            if (url.get() == null) {
                try (Connection connection = ((DataSource) dataSource).getConnection()) {
                    url.set(String.valueOf(connection.getMetaData().getURL()));
                } catch (SQLException unreachable) {
                    // The database is down, or the app is stopping. Neither is a fault of the library, so the URL just stays unknown.
                }
            }
        });
        return () -> url.get() != null && !isInMemory(url.get());
    }
}
