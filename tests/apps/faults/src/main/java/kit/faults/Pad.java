package kit.faults;

import jakarta.servlet.http.HttpSession;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;

/** Several notes in one attribute. */
class Pad implements Serializable {

    final List<String> lines = new ArrayList<>();

    static Pad of(HttpSession session) {
        if (session.getAttribute("pad") == null) {
            session.setAttribute("pad", new Pad());
        }
        return (Pad) session.getAttribute("pad");
    }
}
