package sessioncluster.library.swap;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.catalina.connector.Request;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.requests.ExtraThread;
import sessioncluster.library.requests.Forwarding;
import sessioncluster.library.support.Tasks;

/**
 * An HTTP client for the other slot during a swap. This slot keeps its sessions in memory, and the other slot uses
 * Spring Session.
 *
 * <p>The client forwards visitors' requests. It also sends control requests, for example to delete a session from
 * Redis. In the other slot, MoveReceiver handles the control requests.
 *
 * <p>Both slots listen on the same IP address. The other slot's port comes from the MoveOrder.
 */
final class ReceiverClient {

    static final Duration TIMEOUT = Duration.ofSeconds(15);
    // How long to wait for the other slot to restart. By default, nginx waits equally long for an app that restarts.
    private static final Duration RESTART_WAIT_TIMEOUT = Duration.ofMinutes(2);
    private static final String END_OF_HEAD = "\r\n\r\n";
    private static final Pattern ANSWER = Pattern.compile("(?im)^" + MoveOrder.HEADER + ": (.*)");
    private static final Pattern KIND = Pattern.compile("(?im)^" + Answer.KIND_HEADER + ": (.*)");
    private static final Pattern LENGTH = Pattern.compile("(?im)^Content-Length: (\\d+)");
    private final TomcatSessions tomcat;

    ReceiverClient(TomcatSessions tomcat) {
        this.tomcat = tomcat;
    }

    Answer ask(MoveOrder order, Question question, byte[] body) {
        return send(order, question, body, "");
    }

    Answer askAbout(MoveOrder order, Question question, String sessionId) {
        return ask(order, question, sessionId.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Queries whether Redis has a session for the request's cookies. If the other slot doesn't respond, the query is
     * retried until `mayWait` returns false or RESTART_WAIT_TIMEOUT expires.
     */
    Answer findSession(Request request, MoveOrder order, BooleanSupplier mayWait) {
        String cookies = SessionIds.cookiesOf(request);
        return cookies.isEmpty() ? Answer.NO : sendFind(request, order, cookies, mayWait);
    }

    /** Waits while the other slot shuts down or restarts, with the same limits as `findSession`. */
    void awaitAdmission(Request request, MoveOrder order, BooleanSupplier mayWait) {
        // Without cookies, the query costs no lookup in Redis.
        sendFind(request, order, "", mayWait);
    }

    private Answer sendFind(Request request, MoveOrder order, String cookies, BooleanSupplier mayWait) {
        long end = System.nanoTime() + RESTART_WAIT_TIMEOUT.toNanos();
        return ExtraThread.during(request, () -> {
            while (true) {
                Answer answer = send(order, Question.FIND, new byte[0], cookies);
                if (answer.kind != Answer.Kind.UNANSWERED || !mayWait.getAsBoolean() || System.nanoTime() - end >= 0) {
                    return answer;
                }
                LockSupport.parkNanos(Tasks.IDLE_POLL_INTERVAL.toNanos());
            }
        });
    }

    /** Forwards a visitor's request, retrying while the other slot restarts. Returns false if the port stays closed. */
    boolean forward(Request request, MoveOrder order) throws IOException {
        return ExtraThread.during(request, () -> forwardWhenListening(request, order));
    }

    private boolean forwardWhenListening(Request request, MoveOrder order) throws IOException {
        for (long end = System.nanoTime() + RESTART_WAIT_TIMEOUT.toNanos(); System.nanoTime() - end < 0;) {
            try {
                forwardOnce(request, order);
                return true;
            } catch (ConnectException closed) {
                LockSupport.parkNanos(Tasks.IDLE_POLL_INTERVAL.toNanos());
            }
        }
        return false;
    }

    private void forwardOnce(Request request, MoveOrder order) throws IOException {
        Socket socket = Forwarding.newSocket();
        boolean isTunnel = false;
        try {
            socket.connect(new InetSocketAddress(address(), order.otherPort), (int) TIMEOUT.toMillis());
            Forwarding forwarding = new Forwarding(request, socket);
            forwarding.run(order.secret, 1);
            isTunnel = forwarding.isTunnel();
        } finally {
            if (!isTunnel) {
                socket.close();
            }
        }
    }

    /**
     * Sends a control request to the other slot, and returns the reply.
     *
     * <p>The source address is loopback, because the kit treats connections from any other address as visitors'
     * traffic. If the other slot is draining, such traffic can keep the kit from stopping that slot.
     *
     * <p>This method uses a plain Socket, because the JDK's HTTP clients can't choose the source address.
     */
    private Answer send(MoveOrder order, Question question, byte[] body, String cookies) {
        String head = String.join("\r\n",
                "POST " + tomcat.manager.getContext().getEncodedPath() + "/ HTTP/1.0",
                MoveOrder.HEADER + ": " + order.secret + " " + question,
                Fence.HEADER + ": " + Fence.nextToken(),
                "Content-Type: application/octet-stream",
                "Content-Length: " + body.length,
                "Cookie: " + cookies,
                "\r\n");
        try (Socket socket = new Socket(java.net.Proxy.NO_PROXY)) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(address() instanceof Inet6Address ? "::1" : "127.0.0.1", 0));
            socket.connect(new InetSocketAddress(address(), order.otherPort), (int) TIMEOUT.toMillis());
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.setTcpNoDelay(true);
            OutputStream out = new BufferedOutputStream(socket.getOutputStream());
            out.write(head.getBytes(StandardCharsets.ISO_8859_1));
            out.write(body);
            out.flush();
            return readAnswer(new DataInputStream(new BufferedInputStream(socket.getInputStream())));
        } catch (IOException failure) {
            return Answer.UNANSWERED;
        }
    }

    private static Answer readAnswer(DataInputStream response) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf(END_OF_HEAD, head.length() - END_OF_HEAD.length()) < 0) {
            head.append((char) response.readUnsignedByte());
        }
        Matcher answer = ANSWER.matcher(head);
        Matcher kind = KIND.matcher(head);
        if (!answer.find() || !kind.find()) {
            throw new IOException("the app has answered instead of the library");
        }
        Matcher length = LENGTH.matcher(head);
        byte[] body = new byte[length.find() ? Integer.parseInt(length.group(1)) : 0];
        response.readFully(body);
        // Wait for the server to close first. Otherwise each request would leave a local port in TIME_WAIT.
        response.read();
        return new Answer(Answer.Kind.valueOf(kind.group(1)), answer.group(1), body);
    }

    private InetAddress address() {
        return Forwarding.addressOf(tomcat.connectors()[0]);
    }
}
