package kit.faults;

import jakarta.servlet.http.HttpSession;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Keeps notes in a cache, which spring.cache.type chooses. */
@RestController
@Profile("cache")
@EnableCaching
class InCache extends Notes {

    private final CacheManager caches;

    InCache(CacheManager caches) {
        this.caches = caches;
    }

    @Override
    Object read(HttpSession session) {
        return caches.getCache("notes").get(session.getId(), String.class);
    }

    @Override
    void keep(HttpSession session, String text) {
        caches.getCache("notes").put(session.getId(), text);
    }
}
