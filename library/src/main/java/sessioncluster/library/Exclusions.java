package sessioncluster.library;

import java.util.List;
import org.springframework.boot.autoconfigure.AutoConfigurationImportFilter;
import org.springframework.boot.autoconfigure.AutoConfigurationMetadata;
import sessioncluster.library.hooks.PropertyHooks;

/**
 * Turns off the auto-configurations that the kit names, such as Spring Session's in the profile `sticky`. Spring doesn't
 * merge lists, so setting spring.autoconfigure.exclude instead would replace the app's own exclusions. Spring Boot finds
 * this class in spring.factories; like Start, it must keep its name.
 */
public final class Exclusions implements AutoConfigurationImportFilter {

    private final List<String> excluded = PropertyHooks.exclusions();

    @Override
    public boolean[] match(String[] candidates, AutoConfigurationMetadata metadata) {
        boolean[] isAllowed = new boolean[candidates.length];
        for (int index = 0; index < candidates.length; index++) {
            // An earlier filter has replaced the candidates that it rejects with null.
            isAllowed[index] = candidates[index] == null || !excluded.contains(candidates[index]);
        }
        return isAllowed;
    }
}
