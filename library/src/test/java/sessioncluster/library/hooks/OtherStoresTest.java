package sessioncluster.library.hooks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OtherStoresTest {

    @ParameterizedTest
    @CsvSource({
        "jdbc:h2:mem:shop, true", "jdbc:hsqldb:mem:shop, true", "jdbc:derby:memory:shop, true", "jdbc:sqlite::memory:, true",
        "jdbc:h2:file:/var/lib/shop/data, false", "jdbc:h2:tcp://db/mem:shop, false", "jdbc:postgresql://db/members, false",
    })
    void databaseInMemoryIsKnownByItsUrl(String url, boolean isInMemory) {
        assertEquals(isInMemory, OtherStores.isInMemory(url));
    }

    @Test
    void repositoryOfTheAppMayHaveSessionsInMemoryWhateverItsName() {
        assertFalse(OtherStores.ofRepository(new RedisLikeRepository()).getAsBoolean());
    }

    private static final class RedisLikeRepository {
    }
}
