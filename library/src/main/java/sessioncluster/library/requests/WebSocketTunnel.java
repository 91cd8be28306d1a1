package sessioncluster.library.requests;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.catalina.connector.Request;
import org.apache.coyote.ActionCode;
import org.apache.coyote.UpgradeToken;
import org.apache.coyote.http11.upgrade.InternalHttpUpgradeHandler;
import org.apache.tomcat.util.net.AbstractEndpoint.Handler.SocketState;
import org.apache.tomcat.util.net.SocketEvent;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.springframework.beans.BeanUtils;
import sessioncluster.library.support.Types;

/**
 * Relays a WebSocket between a visitor and the app server's other JVM.
 *
 * <p>While a site moves its sessions into Redis, this JVM serves the sessions that are still in memory, and the other
 * JVM serves the sessions in Redis. A visitor's cookie doesn't change when the session moves. nginx therefore still
 * sends the visitor's requests to this JVM, which forwards them to the other JVM.
 *
 * <p>If the other JVM accepts a forwarded WebSocket handshake, this class copies the bytes in both directions.
 *
 * <p>This class implements Tomcat's upgrade handler through a dynamic proxy, because the Servlet API's package differs
 * between Boot 2 and 3.
 */
final class WebSocketTunnel implements InvocationHandler {

    private static final String PROTOCOL = "websocket";
    private static final int BUFFER_BYTES = 8192;

    private final Socket otherJvm;
    // The stream that has read the handshake's response. Its buffer may already hold the first frame.
    private final InputStream fromOtherJvm;
    private volatile SocketWrapperBase<?> visitor;

    private WebSocketTunnel(Socket otherJvm, InputStream fromOtherJvm) {
        this.otherJvm = otherJvm;
        this.fromOtherJvm = fromOtherJvm;
    }

    static boolean isHandshake(Request request) {
        return PROTOCOL.equalsIgnoreCase(request.getCoyoteRequest().getHeader("Upgrade"));
    }

    /**
     * Upgrades the request to a tunnel, which Tomcat starts when the request has ended. The tunnel takes ownership of
     * the socket `otherJvm`. That socket must have a SocketChannel, so create it with `Forwarding.newSocket`.
     */
    static void open(Request request, Socket otherJvm, InputStream fromOtherJvm) throws IOException {
        otherJvm.setSoTimeout(0);
        Object handler = Types.implement(InternalHttpUpgradeHandler.class, new WebSocketTunnel(otherJvm, fromOtherJvm));
        Object token = BeanUtils.instantiateClass(UpgradeToken.class.getConstructors()[0], handler, request.getContext(), null, PROTOCOL);
        request.getCoyoteRequest().action(ActionCode.UPGRADE, token);
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Exception {
        switch (method.getName()) {
            case "setSocketWrapper":
                visitor = (SocketWrapperBase<?>) arguments[0];
                return null;
            case "init":
                Thread thread = new Thread(this::copyToVisitor, "session-cluster: forward a WebSocket");
                thread.setDaemon(true);
                thread.start();
                return null;
            case "upgradeDispatch":
                return handle((SocketEvent) arguments[0]);
            case "destroy":
                otherJvm.close();
                return null;
            case "hasAsyncIO":
                return false;
            default:
                return method.getDeclaringClass() == Object.class ? method.invoke(this, arguments) : null;
        }
    }

    private SocketState handle(SocketEvent event) {
        boolean staysOpen = event == SocketEvent.OPEN_WRITE || event == SocketEvent.OPEN_READ && copyToOtherJvm();
        return staysOpen ? SocketState.UPGRADED : SocketState.CLOSED;
    }

    /** Forwards the bytes that the visitor has sent so far. Returns false if either connection has ended. */
    private boolean copyToOtherJvm() {
        byte[] buffer = new byte[BUFFER_BYTES];
        try {
            int count;
            while ((count = visitor.read(false, buffer, 0, buffer.length)) > 0) {
                // Write to the socket's channel instead of its output stream. On Java 11, the stream would block while
                // the thread in `copyToVisitor` waits to read from the same socket.
                otherJvm.getChannel().write(ByteBuffer.wrap(buffer, 0, count));
            }
            return count == 0;
        } catch (IOException closed) {
            return false;
        }
    }

    private void copyToVisitor() {
        byte[] buffer = new byte[BUFFER_BYTES];
        try (otherJvm) {
            for (int count = fromOtherJvm.read(buffer); count > 0; count = fromOtherJvm.read(buffer)) {
                visitor.write(true, buffer, 0, count);
                visitor.flush(true);
            }
        } catch (IOException closed) {
            // One side has closed the WebSocket. Closing both connections notifies the other side.
        } finally {
            visitor.processSocket(SocketEvent.DISCONNECT, true);
        }
    }
}
