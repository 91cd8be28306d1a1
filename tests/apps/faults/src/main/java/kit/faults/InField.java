package kit.faults;

import jakarta.servlet.http.HttpSession;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Keeps notes in the server's memory. */
@RestController
@Profile("field")
class InField extends Notes {

    private static final Map<String, String> NOTES = new ConcurrentHashMap<>();

    @Override
    Object read(HttpSession session) {
        return NOTES.get(session.getId());
    }

    @Override
    void keep(HttpSession session, String text) {
        NOTES.put(session.getId(), text);
    }
}
