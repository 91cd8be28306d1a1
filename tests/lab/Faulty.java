package kit.sample;

import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.springframework.stereotype.Component;

/** Gives the sample app the fault in the variable FAULT, which only visitors from nginx meet. */
@Component
public class Faulty implements Filter {
    private final AtomicLong firstVisit = new AtomicLong();
    private final Random random = new Random(1);

    @Override
    public void doFilter(ServletRequest request, ServletResponse response, FilterChain chain)
            throws IOException, ServletException {
        HttpServletRequest http = (HttpServletRequest) request;
        String fault = System.getenv("FAULT");
        boolean isFromNginx = String.valueOf(http.getHeader("X-Request-ID")).matches("[0-9a-f]{32}");
        if (fault.equals("crash") && isFromNginx) {
            long now = System.currentTimeMillis();
            firstVisit.compareAndSet(0, now);
            if (now - firstVisit.get() > 30_000) {
                crashInTheMiddleOf(response);
            }
        }
        if (fault.equals("page") && http.getRequestURI().equals("/compose")
                || fault.equals("share") && isFromNginx && random.nextInt(20) == 0) {
            throw new IllegalStateException("the release is faulty");
        }
        chain.doFilter(request, response);
    }

    private static void crashInTheMiddleOf(ServletResponse response) throws IOException {
        response.getWriter().print("The first half");
        response.flushBuffer();
        Runtime.getRuntime().halt(3);
    }
}
