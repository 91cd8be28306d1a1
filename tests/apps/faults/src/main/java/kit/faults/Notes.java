package kit.faults;

import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;

/** Keeps a visitor's note correctly. Each subclass adds faults. */
abstract class Notes {

    @GetMapping("/")
    String page(HttpSession session) throws IOException {
        return "Note: " + read(session);
    }

    @PostMapping("/")
    void form(HttpSession session, String text, HttpServletResponse response) throws IOException {
        keep(session, text);
        respond(response);
    }

    /** Starts a session with a 401, as a challenge for a login does. */
    @PostMapping("/challenge")
    String challenge(HttpSession session, HttpServletResponse response) {
        response.setStatus(session.isNew() ? 401 : 200);
        return "";
    }

    Object read(HttpSession session) throws IOException {
        return session.getAttribute("note");
    }

    void keep(HttpSession session, String text) throws IOException {
        session.setAttribute("note", text);
    }

    void respond(HttpServletResponse response) throws IOException {
        response.sendRedirect("/");
    }
}
