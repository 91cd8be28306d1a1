package kit.mirror;

import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Responses with a large header. */
@RestController
class Answers {

    @GetMapping("/header")
    ResponseEntity<String> withHeader(@RequestParam int bytes) {
        return ResponseEntity.ok().header("X-Large", "x".repeat(bytes)).body("done\n");
    }
}
