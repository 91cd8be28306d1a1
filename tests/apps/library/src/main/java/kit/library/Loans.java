package kit.library;

import jakarta.servlet.http.HttpSession;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** A visitor's loans. Properties stand for the code, so that tests make releases without a compiler. */
@RestController
class Loans {

    private final JdbcTemplate database;
    private final String column;
    private final String brokenPage;

    Loans(JdbcTemplate database, @Value("${library.column}") String column,
            @Value("${library.broken-page}") String brokenPage) {
        this.database = database;
        this.column = column;
        this.brokenPage = brokenPage;
    }

    @GetMapping("/")
    String welcome() {
        failIfBroken("/");
        return "Welcome";
    }

    @GetMapping("/about")
    String about() {
        failIfBroken("/about");
        return "Welcome";
    }

    @PostMapping("/loans")
    String borrow(@RequestParam String book, HttpSession session) {
        session.setAttribute("reader", book);
        database.update("insert into loan (reader, " + column + ") values (?, ?)", book, book);
        return "Borrowed";
    }

    @GetMapping("/loans")
    String loans(HttpSession session) {
        failIfBroken("/loans");
        String query = "select " + column + " from loan where reader = ?";
        return database.queryForList(query, String.class, String.valueOf(session.getAttribute("reader"))).toString();
    }

    @Scheduled(fixedRate = 3_600_000, initialDelay = 3_600_000)
    void remind() {
        System.out.println("Reminders sent");
    }

    private void failIfBroken(String page) {
        if (page.equals(brokenPage)) {
            throw new IllegalStateException("the release is faulty");
        }
    }
}
