package kit.counter;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import java.io.IOException;
import java.io.Serializable;
import java.io.Writer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Serves requests that read their session, pause until the test resumes them, and then act on the session. */
@RestController
@RequestMapping("/script")
class Scripts {
    private static final String AFTER_FILTERS = "afterFilters";

    private final Map<String, Semaphore> paused = new ConcurrentHashMap<>();
    private final Set<String> refused = ConcurrentHashMap.newKeySet();
    private final Ageing ageing;

    Scripts(Ageing ageing) {
        this.ageing = ageing;
    }

    /** Spring Session saves when its filter returns. A request that paused before that save would race with the test. */
    @Bean
    static FilterRegistrationBean<?> afterFilters() {
        var registration = new FilterRegistrationBean<>();
        registration.setFilter((request, response, chain) -> {
            chain.doFilter(request, response);
            if (request.getAttribute(AFTER_FILTERS) != null) {
                ((Runnable) request.getAttribute(AFTER_FILTERS)).run();
            }
        });
        registration.addUrlPatterns("/script/run");
        registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
        return registration;
    }

    /** `name` identifies the request, and is also the item, note or user that it stores. */
    @GetMapping("/run")
    void run(@RequestParam("name") String name, @RequestParam("action") String action, @RequestParam("style") String style,
            @RequestParam(name = "pauses", defaultValue = "true") boolean pauses, Writer body) throws IOException {
        Runnable act = prepare(action, name);
        var request = current().getRequest();
        ageing.remember(request.getSession(false));
        Runnable rest = () -> {
            if (pauses) {
                paused.computeIfAbsent(name, any -> new Semaphore(0)).acquireUninterruptibly();
            }
            try {
                act.run();
            } catch (RuntimeException refusal) {
                refused.add(name);
            }
        };
        if (style.equals("committed")) {
            current().getResponse().flushBuffer();
        }
        if (style.equals("completed") || style.equals("dispatched")) {
            var context = request.startAsync(request, current().getResponse());
            context.setTimeout(0);
            Runnable start = () -> context.start(() -> {
                rest.run();
                if (style.equals("completed")) {
                    context.complete();
                } else {
                    context.dispatch("/script/done");
                }
            });
            request.setAttribute(AFTER_FILTERS, start);
        } else {
            rest.run();
        }
    }

    @GetMapping("/done")
    String done() {
        return "";
    }

    @GetMapping("/is-paused")
    boolean isPaused(@RequestParam("name") String name) {
        return paused.containsKey(name);
    }

    @GetMapping("/resume")
    void resume(@RequestParam("name") String name) {
        paused.remove(name).release();
    }

    @GetMapping("/outcome")
    String outcome(@RequestParam("name") String name) {
        return refused.remove(name) ? "refused" : "done";
    }

    @GetMapping("/state")
    Map<String, Object> state() {
        var session = current().getRequest().getSession(false);
        Map<String, Object> state = new TreeMap<>();
        if (session != null) {
            ageing.remember(session);
            Basket basket = (Basket) session.getAttribute("basket");
            state.put("id", session.getId());
            state.put("user", session.getAttribute("user"));
            state.put("note", session.getAttribute("note"));
            state.put("items", basket == null ? null : basket.items);
        }
        return state;
    }

    /** Does what a request does before its pause, and returns the rest. */
    private static Runnable prepare(String action, String name) {
        var request = current().getRequest();
        if (action.equals("late-note")) {
            return () -> request.getSession().setAttribute("note", name);
        }
        var session = request.getSession();
        if (action.startsWith("add") && session.getAttribute("basket") == null) {
            session.setAttribute("basket", new Basket());
        }
        Basket basket = (Basket) session.getAttribute("basket");
        switch (action) {
            case "read":
                return () -> { };
            case "read-in-scope":
                // Spring sets such an attribute again at the end of the request, like a session-scoped bean.
                current().getAttribute("basket", ServletRequestAttributes.SCOPE_SESSION);
                return () -> { };
            case "show":
                return () -> {
                    if (basket != null) {
                        basket.shownBy = name;
                    }
                };
            case "add":
                return () -> {
                    basket.add(name);
                    session.setAttribute("basket", basket);
                };
            case "add-in-place":
                return () -> basket.add(name);
            case "clear":
                return () -> session.removeAttribute("basket");
            case "note":
                return () -> session.setAttribute("note", name);
            case "login":
                return () -> {
                    request.changeSessionId();
                    session.setAttribute("user", name);
                };
            case "logout":
                return session::invalidate;
            case "logout-in-session":
                return () -> session.removeAttribute("user");
            default:
                throw new IllegalArgumentException(action);
        }
    }

    private static ServletRequestAttributes current() {
        return (ServletRequestAttributes) RequestContextHolder.currentRequestAttributes();
    }

    // Spring Security's JSON mapper accepts only annotated classes.
    @JsonAutoDetect
    static class Basket implements Serializable {
        private static final long serialVersionUID = 1;

        public List<String> items = new ArrayList<>();
        // Stands for a cache, which changes when a page only shows the basket.
        public String shownBy;
        public Receipts receipts = new Receipts();

        void add(String item) {
            items.add(item);
            receipts.add(new Receipt());
        }
    }

    /** A receipt has no hashCode, so the set is serialized in another order after each read. */
    @JsonAutoDetect
    static class Receipts extends HashSet<Receipt> {
        private static final long serialVersionUID = 1;
    }

    @JsonAutoDetect
    static class Receipt implements Serializable {
        private static final long serialVersionUID = 1;

        public long issued = System.nanoTime();
    }
}
