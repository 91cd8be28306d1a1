package kit.faults;

import jakarta.servlet.http.HttpSession;
import java.util.Optional;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Stores an attribute that Tomcat leaves out when it saves the session. */
@RestController
@Profile("unsaveable")
class Unsaveable extends Notes {

    @Override
    void keep(HttpSession session, String text) {
        session.setAttribute("note", Optional.of(text));
    }
}
