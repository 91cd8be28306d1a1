package kit.counter;

import java.io.Serializable;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContext;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.Session;
import org.springframework.session.SessionRepository;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;

/** Uses HttpSession as apps for Tomcat do: it changes a list without setting the attribute again. */
@RestController
@RequestMapping("/cart")
class Cart {
    private final Semaphore paused = new Semaphore(0);
    private final Semaphore resumed = new Semaphore(0);
    private final BeanFactory beans;

    Cart(BeanFactory beans) {
        this.beans = beans;
    }

    @GetMapping("/show")
    String show() {
        return items().toString();
    }

    @GetMapping("/add")
    String add(@RequestParam("item") String item) {
        items().add(item.equals("unwritable") ? new Object() : item.equals("unreadable") ? new Unreadable(item) : item);
        return "added";
    }

    @GetMapping("/add-after-commit")
    void addAfterCommit(@RequestParam("item") String item, Writer body) throws Exception {
        List<Object> items = items();
        current().getResponse().flushBuffer();
        items.add(item);
    }

    @GetMapping("/add-around-commit")
    void addAroundCommit(Writer body) throws Exception {
        List<Object> items = items();
        items.add("before");
        current().getResponse().flushBuffer();
        items.add("after");
    }

    @GetMapping("/add-in-callable")
    Callable<Boolean> addInCallable(@RequestParam("item") String item) {
        List<Object> items = items();
        return () -> {
            pause();
            return items.add(item);
        };
    }

    @GetMapping("/add-in-async-context")
    void addInAsyncContext(@RequestParam("item") String item, Writer body) {
        List<Object> items = items();
        var context = current().getRequest().startAsync();
        context.start(() -> {
            pause();
            items.add(item);
            context.complete();
        });
    }

    @GetMapping("/remove")
    void remove() {
        List<Object> items = items();
        current().getRequest().getSession().removeAttribute("cart");
        items.add("removed");
    }

    @GetMapping("/read-slowly")
    void readSlowly() {
        items();
        pause();
    }

    /** Spring sets such an attribute again at the end of the request, like a session-scoped bean. */
    @GetMapping("/read-slowly-in-scope")
    void readSlowlyInScope() {
        current().getAttribute("cart", ServletRequestAttributes.SCOPE_SESSION);
        pause();
    }

    @GetMapping("/await-pause")
    void awaitPause() {
        paused.acquireUninterruptibly();
    }

    @GetMapping("/resume")
    void resume() {
        resumed.release();
    }

    @GetMapping("/id")
    String id() {
        return current().getSessionId();
    }

    @GetMapping("/timeout")
    int timeout(@RequestParam(name = "seconds", required = false) Integer seconds) {
        var session = current().getRequest().getSession();
        if (seconds != null) {
            session.setMaxInactiveInterval(seconds);
        }
        return session.getMaxInactiveInterval();
    }

    /** Passes sessions between the repository in the request attribute and the bean. */
    @GetMapping("/add-by-repositories")
    @SuppressWarnings("unchecked")
    void addByRepositories(@RequestParam("id") String id) {
        var ofRequest = (SessionRepository<Session>) current().getRequest().getAttribute(SessionRepository.class.getName());
        SessionRepository<Session> bean = beans.getBean(SessionRepository.class);
        bean.save(withItem(ofRequest.findById(id), "one"));
        ofRequest.save(withItem(bean.findById(id), "two"));
    }

    @GetMapping("/become")
    void become(@RequestParam("user") String user) {
        var context = (SecurityContext) current().getRequest().getSession().getAttribute("SPRING_SECURITY_CONTEXT");
        context.setAuthentication(new UsernamePasswordAuthenticationToken(user, null, new ArrayList<>()));
    }

    @GetMapping("/sessions")
    int sessionsOf(@RequestParam("user") String user) {
        return beans.getBean(FindByIndexNameSessionRepository.class).findByPrincipalName(user).size();
    }

    /** Adds many small objects, for the benchmark. */
    @GetMapping("/fill")
    void fill(@RequestParam("rows") int rows) {
        List<Object> items = items();
        IntStream.range(0, rows).forEach(row -> items.add(new Object[] {row, "row " + row, new Tally()}));
    }

    @GetMapping("/size")
    int size() {
        return items().size();
    }

    /**
     * The app's own transaction, which has nothing to do with sessions. Uses expressions, because the kit would take a
     * class that names Redis's types for the app's own use of Redis.
     */
    @GetMapping("/count-in-transaction")
    void countInTransaction() throws Exception {
        Object template = new DirectFieldAccessor(beans.getBean("sessionRepository")).getPropertyValue("sessionRedisOperations");
        var parser = new SpelExpressionParser();
        try (var connection = parser.parseExpression("connectionFactory.connection").getValue(template, AutoCloseable.class)) {
            parser.parseExpression("{multi(), incr('spring:session:count'.bytes), exec()}").getValue(connection);
        }
    }

    private void pause() {
        paused.release();
        resumed.acquireUninterruptibly();
    }

    private static Session withItem(Session session, String item) {
        List<Object> items = session.getAttribute("cart");
        items.add(item);
        session.setAttribute("cart", items);
        return session;
    }

    @SuppressWarnings("unchecked")
    private static List<Object> items() {
        var session = current().getRequest().getSession();
        List<Object> items = (List<Object>) session.getAttribute("cart");
        if (items == null) {
            items = new ArrayList<>();
            session.setAttribute("cart", items);
        }
        return items;
    }

    private static ServletRequestAttributes current() {
        return (ServletRequestAttributes) RequestContextHolder.currentRequestAttributes();
    }

    static class Named {
        public final String name;

        Named(String name) {
            this.name = name;
        }
    }

    /** Java's serialization and Jackson both write it, but find no constructor to read it with. */
    static class Unreadable extends Named implements Serializable {
        private static final long serialVersionUID = 1;

        Unreadable(String name) {
            super(name);
        }
    }
}
