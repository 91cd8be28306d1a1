package kit.guestbook;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.util.Optional;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.stereotype.Controller;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseBody;
import org.springframework.web.multipart.MultipartFile;

/** Keeps the guest's picture in the session. */
@Controller
class PicturePage {

    private static final String PICTURE = "picture";

    @GetMapping(path = "/picture", produces = MediaType.TEXT_HTML_VALUE)
    @ResponseBody
    String show(CsrfToken token) {
        return """
            <!doctype html><html lang="en"><title>Your picture</title>
            <form method="post" action="/picture" enctype="multipart/form-data">
            <input type="file" name="picture"><input type="hidden" name="%s" value="%s">
            <button>Upload</button></form><img src="/picture/raw" alt="Your picture"></html>
            """.formatted(token.getParameterName(), token.getToken());
    }

    @PostMapping("/picture")
    String upload(HttpSession session, @RequestParam MultipartFile picture) throws IOException {
        session.setAttribute(PICTURE, picture.getBytes());
        return "redirect:/picture";
    }

    @GetMapping(path = "/picture/raw", produces = MediaType.IMAGE_PNG_VALUE)
    ResponseEntity<byte[]> raw(HttpSession session) {
        return ResponseEntity.of(Optional.ofNullable((byte[]) session.getAttribute(PICTURE)));
    }
}
