package sessioncluster.library.redis;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.Objects;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.slot.AppProperties;
import sessioncluster.library.slot.Hook;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Types;

/** The app's Redis repository, and what the library needs in order to save changes in place beside it. */
final class AppRepository {
    private static final String PRINCIPAL_INDEX = "org.springframework.session.FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME";
    private static final String INDEXED_PRINCIPAL = "originalPrincipalName";

    // The app's bean, which may be an AOP proxy, and the repository behind it.
    final Object bean;
    final Object repository;
    // session_cluster/commands/check/probe/Store.java reads the next two fields by reflection, and the serializer's
    // field `hasVaried`.
    final AttributeSerializer serializer;
    // False if the app has configured Spring Session's `save-mode`.
    final boolean detectsChanges;
    final IdPrefixes prefixes;
    private final ConditionalWrites writes;
    private final boolean isIndexed;
    private final Slot slot;

    AppRepository(Object bean, AppProperties properties, Slot slot, IdPrefixes prefixes) {
        this.slot = slot;
        this.bean = bean;
        this.prefixes = prefixes;
        repository = RepositoryCalls.targetOf(bean);
        serializer = new AttributeSerializer(repository);
        writes = new ConditionalWrites(repository);
        isIndexed = RepositoryCalls.isIndexed(repository);
        boolean hasDefaultMode = String.valueOf(Types.field(repository, "saveMode")).equals("ON_SET_ATTRIBUTE");
        detectsChanges = hasDefaultMode && !properties.savesOnlyOnSet();
    }

    Object save(Object session) {
        return ReflectionUtils.invokeMethod(RepositoryCalls.SAVE, bean, session);
    }

    /** Reports that an attribute has bypassed AttributeVersions, so that no change to it can meet the condition. */
    void reportUnknownVersion() {
        slot.reportBroken(Hook.CHANGES, "the app has replaced the repository's serializer after the start, or copies attributes in a mapper");
    }

    /**
     * Writes an attribute if Redis still has the expected version, and returns whether it did. A null `version` expects
     * that Redis has no such attribute, and null `bytes` remove the attribute.
     */
    boolean writeAttribute(Object session, String name, Long version, byte[] bytes) {
        String id = (String) Types.call(session, "getId");
        boolean isWritten = writes.write(id, PendingWrites.fieldOf(name), stored -> hasVersion(stored, version), bytes);
        if (isWritten && isIndexed && (name.equals("SPRING_SECURITY_CONTEXT") || name.equals(PRINCIPAL_INDEX))) {
            updatePrincipalIndex(session, id);
        }
        return isWritten;
    }

    private boolean hasVersion(byte[] stored, Long version) {
        if (version == null) {
            // Spring Session removes an attribute by storing the serialized form of null.
            return stored == null || serializer.deserialize(stored) == null;
        }
        return stored != null && Checksums.of(stored) == version;
    }

    /** Lists the session under its current user, as the indexed repository's own save would. */
    private void updatePrincipalIndex(Object session, String id) {
        Object resolver = Types.field(repository, "indexResolver");
        Method resolve = Types.method("org.springframework.session.IndexResolver", "resolveIndexesFor");
        Object current = ((Map<?, ?>) ReflectionUtils.invokeMethod(resolve, resolver, session)).get(PRINCIPAL_INDEX);
        Object indexed = Types.field(session, INDEXED_PRINCIPAL);
        if (!Objects.equals(indexed, current)) {
            changeIndex("remove", indexed, id);
            changeIndex("add", current, id);
            Types.setField(session, INDEXED_PRINCIPAL, current);
        }
    }

    private void changeIndex(String operation, Object principal, String id) {
        if (principal != null) {
            Object sets = Types.call(Types.call(repository, "getSessionRedisOperations"), "opsForSet");
            Method change = Types.method("org.springframework.data.redis.core.SetOperations", operation);
            ReflectionUtils.invokeMethod(change, sets, Types.call(repository, "getPrincipalKey", principal), new Object[] {id});
        }
    }
}
