package sessioncluster.library.hooks;

import java.util.Map;
import sessioncluster.library.support.Types;

/** Reads Spring Security's InMemoryOAuth2AuthorizedClientService, whose tokens end with the JVM. */
final class OAuth2Tokens {

    private OAuth2Tokens() {
    }

    /** Counts the users who would have to authorize the app again. The app gets its own tokens back without them. */
    static long countOwners(Object service) {
        Map<?, ?> clients = (Map<?, ?>) Types.field(service, "authorizedClients");
        return clients.values().stream().filter(client -> !"client_credentials".equals(grantOf(client)))
                .map(client -> Types.call(client, "getPrincipalName")).distinct().count();
    }

    private static Object grantOf(Object client) {
        return Types.call(Types.call(Types.call(client, "getClientRegistration"), "getAuthorizationGrantType"), "getValue");
    }
}
