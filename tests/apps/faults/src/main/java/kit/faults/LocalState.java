package kit.faults;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Keeps notes in a field, in a file, and in the cache that spring.cache.type chooses. */
@RestController
@Profile("state")
@EnableCaching
class LocalState extends Notes {

    private static final Map<String, String> NOTES = new ConcurrentHashMap<>();
    private static final Path FOLDER = Path.of("notes");

    private final CacheManager caches;

    LocalState(CacheManager caches) {
        this.caches = caches;
    }

    @Override
    Object read(HttpSession session) {
        return NOTES.get(session.getId());
    }

    @Override
    void keep(HttpSession session, String text) throws IOException {
        NOTES.put(session.getId(), text);
        Files.writeString(Files.createDirectories(FOLDER).resolve(session.getId()), text);
        caches.getCache("notes").put(session.getId(), text);
    }
}
