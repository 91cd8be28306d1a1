package kit.faults;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.Socket;
import java.util.LinkedList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.coyote.AbstractProtocol;
import org.apache.tomcat.util.net.AbstractEndpoint;
import org.apache.tomcat.util.net.SocketProperties;
import org.springframework.boot.web.embedded.tomcat.TomcatWebServer;
import org.springframework.boot.web.servlet.context.ServletWebServerApplicationContext;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Runs out of memory in several ways. */
@RestController
@Profile("hungry")
class Hungry extends Notes {

    private final List<Object> leaked = new LinkedList<>();
    private final ServletWebServerApplicationContext context;

    Hungry(ServletWebServerApplicationContext context) {
        this.context = context;
    }

    /** One allocation that can't succeed, as in decoding a huge photo. */
    @GetMapping("/photo")
    int photo() {
        return new long[Integer.MAX_VALUE / 2].length;
    }

    /** Fills the heap with small objects and garbage, as a query without a limit does. */
    @GetMapping("/export")
    void export() {
        fill(new LinkedList<>());
    }

    @GetMapping("/leak")
    void leak() {
        fill(leaked);
    }

    /** Fills the metaspace, if that has a limit. */
    @GetMapping("/classes")
    void classes() throws IOException {
        try (InputStream file = Pad.class.getResourceAsStream("Pad.class")) {
            byte[] code = file.readAllBytes();
            while (true) {
                leaked.add(new OwnLoader().define(code));
            }
        }
    }

    /** Throws an OutOfMemoryError in Tomcat's acceptor, at each of the next connections. */
    @GetMapping("/acceptor")
    void acceptor(int connections) throws ReflectiveOperationException {
        AtomicInteger left = new AtomicInteger(connections);
        TomcatWebServer server = (TomcatWebServer) context.getWebServer();
        Method getEndpoint = AbstractProtocol.class.getDeclaredMethod("getEndpoint");
        getEndpoint.setAccessible(true);
        Object endpoint = getEndpoint.invoke(server.getTomcat().getConnector().getProtocolHandler());
        Field properties = AbstractEndpoint.class.getDeclaredField("socketProperties");
        properties.setAccessible(true);
        properties.set(endpoint, new SocketProperties() {
            @Override
            public void setProperties(Socket socket) {
                if (left.getAndDecrement() > 0) {
                    photo();
                }
            }
        });
    }

    private static void fill(List<Object> rows) {
        for (long number = 0; ; number++) {
            rows.add(("row " + number).repeat(8).toUpperCase());
        }
    }

    private static final class OwnLoader extends ClassLoader {
        Class<?> define(byte[] code) {
            return defineClass(null, code, 0, code.length);
        }
    }
}
