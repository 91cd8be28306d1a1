package kit.notes;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.WebRequest;

/** Keeps a visitor's note. It avoids the servlet API, whose package differs between Boot 2 and 3. */
@SpringBootApplication
@RestController
public class Notes {

    public static void main(String[] arguments) {
        SpringApplication.run(Notes.class, arguments);
    }

    @GetMapping("/")
    String page(WebRequest request) {
        return "Note: " + request.getAttribute("note", WebRequest.SCOPE_SESSION);
    }

    @PostMapping("/")
    void keep(WebRequest request) {
        request.setAttribute("note", request.getParameter("text"), WebRequest.SCOPE_SESSION);
    }
}
