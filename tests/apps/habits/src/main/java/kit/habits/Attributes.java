package kit.habits;

import static kit.habits.Habits.kept;

import jakarta.servlet.http.HttpSession;
import jakarta.servlet.http.HttpSessionActivationListener;
import jakarta.servlet.http.HttpSessionBindingEvent;
import jakarta.servlet.http.HttpSessionBindingListener;
import jakarta.servlet.http.HttpSessionEvent;
import java.io.Serializable;
import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.springframework.ui.Model;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.support.RedirectAttributes;
import org.springframework.web.servlet.view.RedirectView;

/** Attributes that depend on their identity or on callbacks. These sessions can move. */
@RestController
class Attributes {
    private final Shipping express = new Shipping();

    @PostMapping("/wishes")
    String wishes(HttpSession session) {
        List<Integer> wishes = kept(session, "wishes", ArrayList::new);
        List<Integer> alias = kept(session, "alias", () -> wishes);
        wishes.add(wishes.size());
        return wishes + " " + alias;
    }

    @PostMapping("/shipping")
    String shipping(HttpSession session) {
        boolean isStandard = kept(session, "usual", () -> Shipping.STANDARD) == Shipping.STANDARD;
        boolean isExpress = kept(session, "urgent", () -> express) == express;
        return "static field " + isStandard + ", bean's field " + isExpress;
    }

    @PostMapping("/draft")
    String draft(HttpSession session, Principal user) {
        return kept(session, "draft", () -> new Draft(user.getName())).extend();
    }

    @PostMapping("/locker")
    void locker(HttpSession session, Principal user) {
        kept(session, "locker", () -> new Locker(user.getName()));
    }

    @PostMapping("/save")
    RedirectView save(RedirectAttributes next) {
        next.addFlashAttribute("message", "saved");
        return new RedirectView("/saved");
    }

    @GetMapping("/saved")
    String saved(Model model) {
        return "message: " + model.getAttribute("message");
    }
}

/** Mutable and in many sessions, but each JVM has its own in a final field. */
class Shipping implements Serializable {
    static final Shipping STANDARD = new Shipping();

    int days = 3;
}

/** Packs its text before a move. Only callbacks out of turn have a side effect, since their number is free. */
class Draft implements Serializable, HttpSessionActivationListener {
    private final String author;
    private transient StringJoiner text = new StringJoiner(" ").add("Dear");
    private String packed;

    Draft(String author) {
        this.author = author;
    }

    String extend() {
        expect(packed == null, "a request");
        return text.add("word").toString();
    }

    @Override
    public void sessionWillPassivate(HttpSessionEvent event) {
        expect(packed == null, "sessionWillPassivate");
        packed = text.toString();
    }

    @Override
    public void sessionDidActivate(HttpSessionEvent event) {
        expect(packed != null, "sessionDidActivate");
        text = new StringJoiner(" ").add(packed);
        packed = null;
    }

    private void expect(boolean isInTurn, String call) {
        if (!isInTurn) {
            Habits.effect(author, "gets " + call + " out of turn");
        }
    }
}

class Locker implements Serializable, HttpSessionBindingListener {
    private final String holder;

    Locker(String holder) {
        this.holder = holder;
    }

    @Override
    public void valueBound(HttpSessionBindingEvent event) {
        Habits.effect(holder, "gets a locker");
    }

    @Override
    public void valueUnbound(HttpSessionBindingEvent event) {
        Habits.effect(holder, "ends: valueUnbound");
    }
}
