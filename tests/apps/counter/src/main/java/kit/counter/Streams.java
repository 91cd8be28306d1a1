package kit.counter;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/** Event streams that never time out, and are silent unless a test asks for a heartbeat. */
@RestController
class Streams {

    private final Set<SseEmitter> open = ConcurrentHashMap.newKeySet();

    @GetMapping("/events")
    SseEmitter events() throws IOException {
        SseEmitter stream = new SseEmitter(0L);
        stream.send("hello");
        open.add(stream);
        return stream;
    }

    /** Returns how many streams still take a heartbeat. */
    @PostMapping("/heartbeat")
    int heartbeat() {
        for (SseEmitter stream : open) {
            try {
                stream.send("beat");
            } catch (IOException | IllegalStateException visitorHasLeft) {
                open.remove(stream);
            }
        }
        return open.size();
    }
}
