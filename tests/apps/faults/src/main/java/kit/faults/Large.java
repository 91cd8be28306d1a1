package kit.faults;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Stores two megabytes with each note. */
@RestController
@Profile("large")
class Large extends Notes {

    @Override
    void keep(HttpSession session, String text) throws IOException {
        super.keep(session, text);
        session.setAttribute("preview", new byte[2_000_000]);
    }
}
