package kit.faults;

import jakarta.servlet.http.HttpSession;
import java.io.Serializable;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Keeps a bean in the session, in a transient field that is null after Redis. */
@RestController
@Profile("bean")
class BeanInSession extends Notes {

    static class Note implements Serializable {
        private static final long serialVersionUID = 1;

        final String text;
        final transient BeanInSession author;

        Note(String text, BeanInSession author) {
            this.text = text;
            this.author = author;
        }

        @Override
        public String toString() {
            return text;
        }
    }

    @Override
    void keep(HttpSession session, String text) {
        session.setAttribute("note", new Note(text, this));
    }
}
