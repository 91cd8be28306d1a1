package kit.faults;

import jakarta.servlet.http.HttpSession;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Changes an attribute without setting it again. */
@RestController
@Profile("unsaved")
class Unsaved extends Notes {

    @Override
    Object read(HttpSession session) {
        return Pad.of(session).lines;
    }

    @Override
    void keep(HttpSession session, String text) {
        Pad.of(session).lines.add(text);
    }
}
