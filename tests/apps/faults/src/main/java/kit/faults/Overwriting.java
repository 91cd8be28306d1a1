package kit.faults;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Sets an attribute in a request that only shows it. */
@RestController
@Profile("overwriting")
class Overwriting extends Notes {

    @Override
    Object read(HttpSession session) throws IOException {
        session.setAttribute("note", super.read(session));
        return super.read(session);
    }
}
