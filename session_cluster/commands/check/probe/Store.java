package sessioncluster.probe;

import java.lang.reflect.Proxy;
import java.util.List;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import sessioncluster.library.AttributeCheck;

/**
 * Describes how the app's Spring Session repository saves attributes. If the app doesn't use Spring Session yet, this
 * class assumes Spring Session's default configuration.
 */
class Store {

    private static final String BEAN = "sessionRepository";
    private static final String FILTER = "springSessionRepositoryFilter";

    private final Object repository;
    private final Object filter;

    Store(ApplicationContext context) {
        repository = context.containsBean(BEAN) ? context.getBean(BEAN) : null;
        filter = context.containsBean(FILTER) ? context.getBean(FILTER) : null;
    }

    /**
     * Returns whether an attribute is saved when the app modifies it without calling setAttribute. Saving these changes
     * requires RepositoryProxy, the kit's wrapper around Spring Session's repository. If the app doesn't use Spring
     * Session yet, the result is true, because the kit will wrap the repository once it exists.
     */
    boolean savesChanges() {
        return filter == null || Boolean.TRUE.equals(Libraries.field(libraryStore(), "detectsChanges"));
    }

    /** Returns the library's AppRepository, or null if the library hasn't wrapped the repository. */
    private Object libraryStore() {
        return Libraries.field(filter, "sessionRepository") instanceof Proxy proxy
            ? Libraries.field(Proxy.getInvocationHandler(proxy), "store") : null;
    }

    /**
     * An app may read an attribute and pass the unchanged object back to setAttribute. Returns whether the kit skips
     * that redundant write to Redis for this value.
     */
    boolean skipsUnchanged(Object value) {
        boolean isPlain = value instanceof String || value instanceof Enum
            || ClassUtils.isPrimitiveWrapper(value.getClass());
        boolean isRepeatable = filter == null
            || Boolean.FALSE.equals(Libraries.field(Libraries.field(libraryStore(), "serializer"), "hasVaried"));
        return savesChanges() && isRepeatable && !isPlain
            && !"IMMEDIATE".equals(String.valueOf(Libraries.field(repository, "flushMode")));
    }

    boolean savesWhatIsRead() {
        Object mode = Libraries.field(repository, "saveMode");
        return mode != null && !mode.toString().equals("ON_SET_ATTRIBUTE");
    }

    /** Returns the severity, reason and remedy of the attribute's fault. A swap to `clustered` runs the same test. */
    List<String> faultOf(String name, Object value) {
        boolean usesRedis = Libraries.call(repository, "getSessionRedisOperations") != null;
        return AttributeCheck.faultOf(name, value, usesRedis ? repository : null);
    }
}
