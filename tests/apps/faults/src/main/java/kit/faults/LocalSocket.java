package kit.faults;

import org.springframework.context.annotation.Profile;
import org.springframework.http.server.ServerHttpRequest;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.socket.config.annotation.EnableWebSocket;
import org.springframework.web.socket.config.annotation.WebSocketConfigurer;
import org.springframework.web.socket.config.annotation.WebSocketHandlerRegistry;
import org.springframework.web.socket.handler.TextWebSocketHandler;
import org.springframework.web.socket.server.support.DefaultHandshakeHandler;

/** Has two WebSockets, one of which only accepts pages from localhost. */
@RestController
@Profile("websocket")
@EnableWebSocket
class LocalSocket extends Notes implements WebSocketConfigurer {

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
