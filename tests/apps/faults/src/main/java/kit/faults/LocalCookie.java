package kit.faults;

import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Sets a cookie for localhost. */
@RestController
@Profile("cookie")
class LocalCookie extends Notes {

    @Override
    void respond(HttpServletResponse response) throws IOException {
        response.addHeader("Set-Cookie", "theme=dark; Domain=localhost");
        super.respond(response);
    }
}
