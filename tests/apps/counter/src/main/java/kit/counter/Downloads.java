package kit.counter;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Collections;
import java.util.List;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody;

/** Large responses, written in the ways that apps write them. */
@RestController
class Downloads {

    private static final byte[] KILOBYTE = new byte[1024];

    /** Each `header` is a name, a colon and a value. With `flush`, the app flushes after each kilobyte. */
    @GetMapping("/download")
    void download(@RequestParam("kilobytes") int kilobytes, @RequestParam(name = "header", defaultValue = "") List<String> headers,
            @RequestParam(name = "flush", defaultValue = "false") boolean flushes, OutputStream body) throws IOException {
        var response = ((ServletRequestAttributes) RequestContextHolder.currentRequestAttributes()).getResponse();
        headers.stream().map(header -> header.split(":")).forEach(header -> response.addHeader(header[0], header[1]));
        write(body, kilobytes, flushes);
    }

    @GetMapping("/download/async")
    StreamingResponseBody downloadInAnotherThread(@RequestParam("kilobytes") int kilobytes) {
        return body -> write(body, kilobytes, false);
    }

    @GetMapping("/download/json")
    List<String> rows(@RequestParam("rows") int rows) {
        return Collections.nCopies(rows, "row");
    }

    private static void write(OutputStream body, int kilobytes, boolean flushes) throws IOException {
        for (int written = 0; written < kilobytes; written++) {
            body.write(KILOBYTE);
            if (flushes) {
                body.flush();
            }
        }
    }
}
