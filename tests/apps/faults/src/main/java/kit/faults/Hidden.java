package kit.faults;

import jakarta.servlet.http.HttpServletResponse;
import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.io.Serializable;
import org.springframework.context.annotation.Profile;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.socket.config.annotation.EnableWebSocket;
import org.springframework.web.socket.config.annotation.WebSocketConfigurer;
import org.springframework.web.socket.config.annotation.WebSocketHandlerRegistry;
import org.springframework.web.socket.handler.TextWebSocketHandler;
import org.springframework.web.socket.server.support.DefaultHandshakeHandler;

/** Has five faults with which a journey still passes. */
@RestController
@Profile("hidden")
@EnableWebSocket
class Hidden extends Notes implements WebSocketConfigurer {

    /** Keeps a bean in a transient field, which is null after Redis. */
    static class Signature implements Serializable {
        private static final long serialVersionUID = 1;

        final transient Hidden author;

        Signature(Hidden author) {
            this.author = author;
        }
    }

    /** Sets an attribute in a request that only shows it. */
    @Override
    Object read(HttpSession session) throws IOException {
        session.setAttribute("note", super.read(session));
        return super.read(session);
    }

    /** Stores two megabytes and a signature with each note. */
    @Override
    void keep(HttpSession session, String text) throws IOException {
        super.keep(session, text);
        session.setAttribute("preview", new byte[2_000_000]);
        session.setAttribute("signature", new Signature(this));
    }

    /** Sets a cookie for localhost. */
    @Override
    void respond(HttpServletResponse response) throws IOException {
        response.addHeader("Set-Cookie", "theme=dark; Domain=localhost");
        super.respond(response);
    }

    /** One of the two WebSockets only accepts pages from localhost. */
    @Override
    public void registerWebSocketHandlers(WebSocketHandlerRegistry registry) {
        registry.addHandler(new TextWebSocketHandler(), "/news");
        registry.addHandler(new TextWebSocketHandler(), "/chat").setHandshakeHandler(new DefaultHandshakeHandler() {
            @Override
            protected boolean isValidOrigin(ServerHttpRequest request) {
                return "http://localhost:8080".equals(request.getHeaders().getOrigin());
            }
        });
    }
}
