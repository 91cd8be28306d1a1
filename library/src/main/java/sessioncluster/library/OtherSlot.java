package sessioncluster.library;

import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.apache.catalina.Container;
import org.apache.catalina.Context;
import org.apache.catalina.connector.Request;
import sessioncluster.library.MoveReceiver.Question;

/** The receiver of a move into Redis, as the giver reaches it: at the same address, and the port in the order. */
final class OtherSlot {
    static final String NO_ANSWER = "the new slot does not answer. Deploy again when it does";
    static final Duration PATIENCE = Duration.ofSeconds(15);
    // As long as nginx holds a request for a restart by default.
    private static final Duration RESTART = Duration.ofMinutes(2);
    private final Context context;

    OtherSlot(Context context) {
        this.context = context;
    }

    String ask(MoveOrder order, Question question, byte[] body) {
        return ask(order, question, body, null);
    }

    boolean hasSessionFor(Request request, MoveOrder order) {
        String cookies = request.getCoyoteRequest().getHeader("Cookie");
        return cookies != null && ask(order, Question.FIND, new byte[0], cookies).equals(MoveReceiver.DONE);
    }

    /** Lets it answer a visitor, also after a restart; returns false if it takes no connection. */
    boolean forward(Request request, MoveOrder order) throws IOException {
        ExtraThread extra = ExtraThread.addFor(request);
        try {
            return forwardWhenListening(request, order);
        } finally {
            extra.remove();
        }
    }

    private boolean forwardWhenListening(Request request, MoveOrder order) throws IOException {
        for (long end = System.nanoTime() + RESTART.toNanos(); System.nanoTime() - end < 0;) {
            try {
                forwardOnce(request, order);
                return true;
            } catch (ConnectException closed) {
                LockSupport.parkNanos(Tasks.IDLE_LOOK.toNanos());
            }
        }
        return false;
    }

    private void forwardOnce(Request request, MoveOrder order) throws IOException {
        Socket socket = Forwarding.newSocket();
        boolean isTunnel = false;
        try {
            socket.connect(new InetSocketAddress(address(), order.receiverPort), (int) PATIENCE.toMillis());
            Forwarding forwarding = new Forwarding(request, socket);
            forwarding.run(order.secret + " 1 " + request.getRemoteAddr());
            isTunnel = forwarding.isTunnel();
        } finally {
            if (!isTunnel) {
                socket.close();
            }
        }
    }

    private String ask(MoveOrder order, Question question, byte[] body, String cookies) {
        try {
            URI uri = new URI("http", null, address().getHostAddress(), order.receiverPort, context.getPath() + "/", null, null);
            HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(java.net.Proxy.NO_PROXY);
            connection.setConnectTimeout((int) PATIENCE.toMillis());
            connection.setReadTimeout((int) PATIENCE.toMillis());
            connection.setInstanceFollowRedirects(false);
            connection.setRequestProperty(MoveOrder.HEADER, order.secret + " " + question);
            connection.setRequestProperty(Fence.HEADER, Fence.nextToken());
            connection.setRequestProperty("Content-Type", "application/octet-stream");
            if (cookies != null) {
                connection.setRequestProperty("Cookie", cookies);
            }
            connection.setDoOutput(true);
            try (OutputStream out = connection.getOutputStream()) {
                out.write(body);
            }
            // This keeps the connection for the next question.
            connection.getInputStream().close();
            return Objects.requireNonNullElse(connection.getHeaderField(MoveOrder.HEADER), NO_ANSWER);
        } catch (IOException | URISyntaxException failure) {
            return NO_ANSWER;
        }
    }

    private InetAddress address() {
        return OtherJvm.addressOf(Container.getService(context).findConnectors()[0]);
    }
}
