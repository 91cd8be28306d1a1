package kit.mirror;

import jakarta.servlet.http.HttpServletRequest;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Objects;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.ResponseBody;
import org.springframework.web.servlet.support.ServletUriComponentsBuilder;

/** Says how the app sees a request, directly or after a redirect. */
@Controller
class Requests {

    /** The client, host and server of a request, and the length of its X-Large header. */
    record Seen(String address, String scheme, String host, int port, String server, int large) {
    }

    @RequestMapping("/seen")
    @ResponseBody
    Seen seen(HttpServletRequest request) throws UnknownHostException {
        String server = InetAddress.getLocalHost().getHostName();
        int large = Objects.requireNonNullElse(request.getHeader("X-Large"), "").length();
        return new Seen(request.getRemoteAddr(), request.getScheme(), request.getServerName(),
            request.getServerPort(), server, large);
    }

    // The URL is absolute, so that it shows the scheme, host and port that the app sees.
    @GetMapping("/redirect")
    String lead() {
        return "redirect:" + ServletUriComponentsBuilder.fromCurrentContextPath().path("/seen").toUriString();
    }
}
