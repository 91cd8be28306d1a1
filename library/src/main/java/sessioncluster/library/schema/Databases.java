package sessioncluster.library.schema;

import java.lang.reflect.Method;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Tells a database that outlives the JVM from one in its memory. No URL leaves this class, as it may have a password. */
final class Databases {

    private static final Pattern URL = Pattern.compile("(jdbc|r2dbc):");
    // A driver that logs statements puts its name before the real driver's, as in jdbc:p6spy:h2:mem:shop.
    private static final Pattern IN_MEMORY =
            Pattern.compile("(\\w+:)+(h2:mem:|hsqldb:mem:|derby:memory:|sqlite:.*(:memory:|=memory))");

    private Databases() {
    }

    /** Returns whether Spring Boot's properties name a persistent database. If not, the app's code may still name one. */
    static boolean isPersistentIn(SpringSettings spring) {
        Optional<String> pooled = spring.value("spring.datasource.hikari.jdbc-url", String.class)
                .or(() -> spring.value("spring.datasource.url", String.class));
        Stream<String> others = Stream.of("spring.liquibase.url", "spring.r2dbc.url")
                .flatMap(name -> spring.value(name, String.class).stream());
        return Stream.concat(pooled.stream(), others).anyMatch(url -> URL.matcher(url).lookingAt() && !isInMemory(url));
    }

    /** Connects only if the DataSource doesn't tell its URL. An unknown database counts as persistent. */
    static boolean isPersistent(Object dataSource) {
        if (dataSource == null) {
            return true;
        }
        for (String name : List.of("getJdbcUrl", "getUrl")) {
            Method getter = ClassUtils.getMethodIfAvailable(dataSource.getClass(), name);
            if (getter != null) {
                ReflectionUtils.makeAccessible(getter);
                Object url = ReflectionUtils.invokeMethod(getter, dataSource);
                if (url != null) {
                    return !isInMemory(url.toString());
                }
            }
        }
        try (Connection connection = ((DataSource) dataSource).getConnection()) {
            return !isInMemory(String.valueOf(connection.getMetaData().getURL()));
        } catch (SQLException unreachable) {
            return true;
        }
    }

    private static boolean isInMemory(String url) {
        return IN_MEMORY.matcher(url).lookingAt();
    }
}
