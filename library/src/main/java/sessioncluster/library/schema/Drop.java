package sessioncluster.library.schema;

import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** A setting with which the app deletes the content of its database at each start, and perhaps at each stop. */
final class Drop {

    // The operator accepts the drop with this ID. It names the kind of drop, so it survives a new build.
    final String id;
    private final Setting setting;
    private final String effect;
    private final String safeValue;

    private Drop(String id, Setting setting, String effect, String safeValue) {
        this.id = id;
        this.setting = setting;
        this.effect = effect;
        this.safeValue = safeValue;
    }

    static Drop byJpa(Setting setting, String safeValue) {
        return new Drop(idOf("schema"), setting, "drops the app's tables", safeValue);
    }

    static Drop byLiquibase(Setting setting) {
        return new Drop(idOf("schema", "liquibase"), setting, "drops the app's tables", "false");
    }

    static Drop byScript(Setting setting, String file) {
        return new Drop(idOf("schema", "script", file), setting, "runs the DROP or TRUNCATE in " + file, "never");
    }

    /** Equals difference_id in session_cluster/shared/cluster/accepting.py. */
    static String idOf(String... description) {
        try {
            byte[] text = String.join("\n", description).getBytes(StandardCharsets.UTF_8);
            String digest = String.format("%064x", new BigInteger(1, MessageDigest.getInstance("SHA-256").digest(text)));
            int letter = (int) (Long.parseLong(digest.substring(digest.length() - 8), 16) % 6);
            return "abcdef".charAt(letter) + digest.substring(0, 5);
        } catch (NoSuchAlgorithmException impossible) {
            throw new IllegalStateException(impossible);
        }
    }

    /** Returns the line of $SLOT_RUNTIME/drops. */
    String line() {
        return id + (isAtStop() ? " stop " : " start ") + setting + "\n";
    }

    String problemAndRemedy() {
        // The kit's setting overrides the files in a JAR, but not the environment or Hibernate's own sources.
        boolean isOverridable = setting.name.startsWith("spring.") && setting.origin.contains("class path resource");
        return String.format("%s in %s %s whenever an instance %s. Set \"%s\": \"%s\" %s.",
                setting, setting.origin, effect, isAtStop() ? "starts or stops" : "starts",
                setting.name, safeValue, isOverridable ? "there, or in spring_properties" : "there");
    }

    private boolean isAtStop() {
        return setting.normalized().equals("create-drop");
    }
}
