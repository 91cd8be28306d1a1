package kit.faults;

import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Redirects to localhost. */
@RestController
@Profile("redirect")
class LocalRedirect extends Notes {

    @Override
    void respond(HttpServletResponse response) throws IOException {
        response.sendRedirect("http://localhost:8080/");
    }
}
