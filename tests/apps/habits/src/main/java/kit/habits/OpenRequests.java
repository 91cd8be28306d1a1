package kit.habits;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.nio.file.Files;
import java.security.Principal;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.async.DeferredResult;
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter;

/** Requests that stay open for as long as the test wants. */
@RestController
class OpenRequests {
    private final Map<String, DeferredResult<String>> polls = new ConcurrentHashMap<>();
    private final Map<String, SseEmitter> tickers = new ConcurrentHashMap<>();

    /** The lock guards against a second click. The bank answers with a file. */
    @PostMapping("/pay/{bill}")
    String pay(HttpSession session, Principal user, @PathVariable("bill") String bill) throws InterruptedException {
        Habits.effect(user.getName(), "clicks to pay " + bill);
        synchronized (session) {
            if (bill.equals(session.getAttribute("paid"))) {
                return "paid already";
            }
            Habits.effect(user.getName(), "is charged for " + bill);
            while (!Files.exists(Habits.OUTSIDE.resolve(bill + ".log"))) {
                Thread.sleep(100);
            }
            session.setAttribute("paid", bill);
            return "paid";
        }
    }

    @PostMapping("/bookmark/{page}")
    void bookmark(HttpSession session, @PathVariable("page") String page) {
        session.setAttribute("bookmark", page);
    }

    @GetMapping("/account")
    String account(HttpSession session) {
        return "paid " + session.getAttribute("paid") + ", bookmark " + session.getAttribute("bookmark")
                + ", heard " + session.getAttribute("heard");
    }

    @GetMapping("/poll/{topic}")
    DeferredResult<String> poll(Principal user, @PathVariable("topic") String topic) {
        DeferredResult<String> answer = new DeferredResult<>();
        polls.put(user.getName(), answer);
        Habits.effect(user.getName(), "polls for " + topic);
        return answer;
    }

    /** Reaches the visitor's long poll only in the JVM that has it. */
    @PostMapping("/say/{word}")
    boolean say(HttpSession session, Principal user, @PathVariable("word") String word) {
        session.setAttribute("heard", word);
        DeferredResult<String> poll = polls.remove(user.getName());
        return poll != null && poll.setResult(word);
    }

    @GetMapping("/stream/idle")
    SseEmitter idle() throws IOException {
        SseEmitter stream = new SseEmitter();
        stream.send("hello");
        return stream;
    }

    @GetMapping("/stream/endless")
    SseEmitter endless(Principal user) throws IOException {
        SseEmitter stream = idle();
        tickers.put(user.getName(), stream);
        return stream;
    }

    @Scheduled(fixedDelay = 300)
    void tick() {
        tickers.forEach((visitor, stream) -> {
            try {
                stream.send("tick");
            } catch (IOException | IllegalStateException visitorHasLeft) {
                tickers.remove(visitor, stream);
            }
        });
    }
}
