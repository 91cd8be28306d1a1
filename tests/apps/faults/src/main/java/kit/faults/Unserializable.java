package kit.faults;

import jakarta.servlet.http.HttpSession;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Stores a field that Java can't serialize. */
@RestController
@Profile("unserializable")
class Unserializable extends Notes {

    record Note(String text, Optional<String> author) implements Serializable { }

    @Override
    void keep(HttpSession session, String text) {
        session.setAttribute("note", new ArrayList<>(List.of(new Note(text, Optional.empty()))));
    }
}
