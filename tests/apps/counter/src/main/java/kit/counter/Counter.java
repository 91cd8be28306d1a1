package kit.counter;

import static org.springframework.web.context.request.RequestAttributes.SCOPE_SESSION;

import java.io.IOException;
import java.io.Serializable;
import java.security.Principal;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.http.CacheControl;
import org.springframework.http.ResponseEntity;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.oauth2.client.CommonOAuth2Provider;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetailsService;
import org.springframework.security.oauth2.client.OAuth2AuthorizedClient;
import org.springframework.security.oauth2.client.OAuth2AuthorizedClientService;
import org.springframework.security.oauth2.client.registration.ClientRegistration;
import org.springframework.security.oauth2.client.web.HttpSessionOAuth2AuthorizedClientRepository;
import org.springframework.security.oauth2.core.AuthorizationGrantType;
import org.springframework.security.oauth2.core.OAuth2AccessToken;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.session.web.http.CookieSerializer;
import org.springframework.session.web.http.DefaultCookieSerializer;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.WebRequest;
import org.springframework.web.socket.TextMessage;
import org.springframework.web.socket.WebSocketSession;
import org.springframework.web.socket.config.annotation.EnableWebSocket;
import org.springframework.web.socket.config.annotation.WebSocketConfigurer;
import org.springframework.web.socket.config.annotation.WebSocketHandlerRegistry;
import org.springframework.web.socket.handler.TextWebSocketHandler;

/** Anybody can log in, once at a time, and count up in the session. It names no servlet type, to suit every Boot. */
@SpringBootApplication
@RestController
@EnableWebSocket
public class Counter implements WebSocketConfigurer {

    private static final String THIS_JVM = UUID.randomUUID().toString();

    private final AtomicInteger requests = new AtomicInteger();

    @Autowired
    private ObjectProvider<OAuth2AuthorizedClientService> tokens;

    @Value("${edition:first}")
    private String edition;

    @Value("${crash.after:0}")
    private int crashAfter;

    // A bug that only logged-in visitors meet, outside the journey.
    @Value("${count.fails:false}")
    private boolean countFails;

    // It fails on sessions from another edition, in a way that only a request shows.
    @Value("${own.sessions.only:false}")
    private boolean ownSessionsOnly;

    public static void main(String[] arguments) {
        SpringApplication.run(Counter.class, arguments);
    }

    @Bean
    UserDetailsService users() {
        return name -> User.withUsername(name).password("{noop}secret").roles("VISITOR").build();
    }

    @Bean
    SecurityFilterChain security(HttpSecurity http, @Value("${csrf:false}") boolean checksPuts,
            @Value("${logins.most:1}") int mostLogins, @Value("${logins.refuse:false}") boolean refusesLogins,
            @Value("${security.headers:true}") boolean addsHeaders) throws Exception {
        if (!addsHeaders) {
            http.headers(headers -> headers.disable());
        }
        return http.csrf(csrf -> {
                    if (checksPuts) {
                        csrf.requireCsrfProtectionMatcher(request -> request.getMethod().equals("PUT"));
                    } else {
                        csrf.disable();
                    }
                })
                .formLogin(login -> login.defaultSuccessUrl("/", true))
                .sessionManagement(sessions -> sessions.maximumSessions(mostLogins).maxSessionsPreventsLogin(refusesLogins).expiredUrl("/"))
                .build();
    }

    /** Where Spring Security has its modules for Jackson 2, JSON can also keep a login. */
    @Bean
    @ConditionalOnProperty("json")
    RedisSerializer<Object> springSessionDefaultRedisSerializer(@Value("${json}") String kind) throws Exception {
        if (!kind.equals("with-logins")) {
            return RedisSerializer.json();
        }
        Class<?> mapperClass = Class.forName("com.fasterxml.jackson.databind.ObjectMapper");
        Object mapper = mapperClass.getConstructor().newInstance();
        Object modules = Class.forName("org.springframework.security.jackson2.SecurityJackson2Modules")
                .getMethod("getModules", ClassLoader.class).invoke(null, getClass().getClassLoader());
        mapperClass.getMethod("registerModules", Iterable.class).invoke(mapper, modules);
        @SuppressWarnings("unchecked")
        RedisSerializer<Object> serializer = (RedisSerializer<Object>) Class
                .forName("org.springframework.data.redis.serializer.GenericJackson2JsonRedisSerializer")
                .getConstructor(mapperClass).newInstance(mapper);
        return serializer;
    }

    @Bean
    @ConditionalOnProperty("tokens.in.session")
    HttpSessionOAuth2AuthorizedClientRepository tokensInSession() {
        return new HttpSessionOAuth2AuthorizedClientRepository();
    }

    /** Names Spring Session's cookie in the code, and leaves out its base64 encoding. */
    @Bean
    @ConditionalOnProperty("cookie.bean")
    CookieSerializer cookieSerializer(@Value("${cookie.bean}") String name) {
        DefaultCookieSerializer serializer = new DefaultCookieSerializer();
        serializer.setCookieName(name);
        serializer.setUseBase64Encoding(false);
        return serializer;
    }

    @Override
    public void registerWebSocketHandlers(WebSocketHandlerRegistry handlers) {
        handlers.addHandler(new TextWebSocketHandler() {
            @Override
            protected void handleTextMessage(WebSocketSession socket, TextMessage message) throws IOException {
                socket.sendMessage(new TextMessage(socket.getPrincipal().getName() + ": " + message.getPayload()));
            }
        }, "/echo");
    }

    @GetMapping("/site.css")
    ResponseEntity<String> publicFile() {
        return ResponseEntity.ok().cacheControl(CacheControl.maxAge(Duration.ofDays(1)).cachePublic()).body("body {}");
    }

    @GetMapping("/token")
    String token(WebRequest request) {
        return ((CsrfToken) request.getAttribute("_csrf", WebRequest.SCOPE_REQUEST)).getToken();
    }

    /** Stores an OAuth2 token for the visitor, without asking a provider. */
    @GetMapping("/authorize")
    void authorize(@RequestParam("grant") String grant, Authentication user) {
        ClientRegistration registration = CommonOAuth2Provider.GITHUB.getBuilder(grant).clientId("unused")
                .authorizationGrantType(new AuthorizationGrantType(grant)).build();
        OAuth2AccessToken token = new OAuth2AccessToken(OAuth2AccessToken.TokenType.BEARER, "token", null, null);
        tokens.getObject().saveAuthorizedClient(new OAuth2AuthorizedClient(registration, user.getName(), token), user);
    }

    /** Keeps a text in the session, or with `lock` an object that can't be serialized; returns the attribute. */
    @RequestMapping("/note")
    String note(@RequestParam(name = "text", required = false) String text, WebRequest request) {
        if (text != null) {
            request.setAttribute("note", text.equals("lock") ? new Object() : text, SCOPE_SESSION);
        }
        return String.valueOf(request.getAttribute("note", SCOPE_SESSION));
    }

    @GetMapping("/draft")
    String draft(@RequestParam(name = "text", required = false) String text, WebRequest request) {
        if (text != null) {
            Draft draft = new Draft();
            draft.text = text;
            request.setAttribute("draft", draft, SCOPE_SESSION);
        }
        return ((Draft) request.getAttribute("draft", SCOPE_SESSION)).text;
    }

    /** Stands for session content that works only in the JVM that has made it. */
    @GetMapping("/ticket")
    String ticket(WebRequest request) {
        Object ticket = request.getAttribute("ticket", SCOPE_SESSION);
        if (ticket == null) {
            request.setAttribute("ticket", THIS_JVM, SCOPE_SESSION);
        } else if (!ticket.equals(THIS_JVM)) {
            throw new IllegalStateException("a ticket of another JVM");
        }
        return "valid";
    }

    @GetMapping("/")
    String home(Principal user, WebRequest request) {
        if (user == null) {
            return "nobody";
        }
        Object begunIn = request.getAttribute("edition", SCOPE_SESSION);
        if (begunIn == null) {
            request.setAttribute("edition", edition, SCOPE_SESSION);
        } else if (ownSessionsOnly && !begunIn.equals(edition)) {
            throw new IllegalStateException("a session of another edition");
        }
        return "Hello " + user.getName();
    }

    @PostMapping("/count")
    String count(Principal user, WebRequest request) {
        if (user == null) {
            return "nobody";
        }
        if (countFails) {
            throw new IllegalStateException("the release is faulty");
        }
        if (requests.incrementAndGet() == crashAfter) {
            Runtime.getRuntime().halt(3);
        }
        synchronized (request.getSessionMutex()) {
            Tally found = (Tally) request.getAttribute("tally", SCOPE_SESSION);
            Tally tally = found == null ? new Tally() : found;
            tally.count++;
            request.setAttribute("tally", tally, SCOPE_SESSION);
            return tally.count + " " + edition;
        }
    }

    /** Gives the session this many bytes, unless it has some; returns their number. */
    @GetMapping("/ballast")
    int ballast(@RequestParam("bytes") int bytes, WebRequest request) {
        byte[] ballast = (byte[]) request.getAttribute("ballast", SCOPE_SESSION);
        if (ballast == null) {
            ballast = new byte[bytes];
            ThreadLocalRandom.current().nextBytes(ballast);
            request.setAttribute("ballast", ballast, SCOPE_SESSION);
        }
        return ballast.length;
    }

    /** Gives the session many small objects, like a search result. */
    @GetMapping("/rows")
    int rows(@RequestParam("count") int count, WebRequest request) {
        Object[] rows = IntStream.range(0, count).mapToObj(row -> new Object[] {row, "row " + row, new Tally()}).toArray();
        request.setAttribute("rows", rows, SCOPE_SESSION);
        return rows.length;
    }
}

/** By default, JSON keeps only the public field. */
class Draft implements Serializable {
    private static final long serialVersionUID = 1;

    public String title = "untitled";
    String text;
}

class Tally implements Serializable {
    private static final long serialVersionUID = 1;

    int count;
}
