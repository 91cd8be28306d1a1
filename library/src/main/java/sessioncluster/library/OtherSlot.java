package sessioncluster.library;

import static sessioncluster.library.MoveReceiver.NO;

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
import org.apache.catalina.Container;
import org.apache.catalina.Context;
import org.apache.catalina.connector.Request;
import sessioncluster.library.MoveReceiver.Question;

/**
 * An HTTP client for the app server's other JVM, used while sessions move into or out of Redis. The two JVMs of a
 * server are called slots. This slot keeps its sessions in memory, and the other slot uses Spring Session.
 *
 * <p>The client forwards visitors' requests. It also sends control requests, for example to delete a session from
 * Redis. In the other slot, MoveReceiver handles the control requests.
 *
 * <p>Both slots listen on the same IP address. The other slot's port comes from the MoveOrder, the kit's command to
 * move the sessions.
 */
final class OtherSlot {
    /** The reply to a control request. Only the reply to EXPORT has a body. */
    static final class Reply {
        final String answer;
        final byte[] body;

        Reply(String answer, byte[] body) {
            this.answer = answer;
            this.body = body;
        }
    }

    static final String NO_ANSWER = "the slot that uses Redis does not answer. Deploy again when it does";
    static final Duration TIMEOUT = Duration.ofSeconds(15);
    // How long to wait for the other slot to restart. By default, nginx waits equally long for an app that restarts.
    private static final Duration RESTART_WAIT_TIMEOUT = Duration.ofMinutes(2);
    private static final String END_OF_HEAD = "\r\n\r\n";
    private static final Pattern ANSWER = Pattern.compile("(?im)^" + MoveOrder.HEADER + ": (.*)");
    private static final Pattern LENGTH = Pattern.compile("(?im)^Content-Length: (\\d+)");
    private final Context context;

    OtherSlot(Context context) {
        this.context = context;
    }

    /** Returns whether Redis or the other slot has failed. After a failure, the request's outcome is unknown. */
    static boolean isFailure(String answer) {
        return answer.startsWith(MoveReceiver.REDIS_FAILS) || answer.equals(NO_ANSWER);
    }

    String ask(MoveOrder order, Question question, byte[] body) {
        return send(order, question, body, "").answer;
    }

    Reply export(MoveOrder order, String id) {
        return send(order, Question.EXPORT, id.getBytes(StandardCharsets.UTF_8), "");
    }

    /**
     * Queries whether Redis has a session for the request's cookies. If the other slot doesn't respond, the query is
     * retried until `mayWait` returns false or RESTART_WAIT_TIMEOUT expires.
     */
    String findSession(Request request, MoveOrder order, BooleanSupplier mayWait) {
        String cookies = SessionIds.cookiesOf(request);
        return cookies.isEmpty() ? NO : sendFind(request, order, cookies, mayWait);
    }

    /** Waits while the other slot shuts down or restarts, with the same limits as `findSession`. */
    void awaitAdmission(Request request, MoveOrder order, BooleanSupplier mayWait) {
        // Without cookies, the query costs no lookup in Redis.
        sendFind(request, order, "", mayWait);
    }

    private String sendFind(Request request, MoveOrder order, String cookies, BooleanSupplier mayWait) {
        long end = System.nanoTime() + RESTART_WAIT_TIMEOUT.toNanos();
        ExtraThread extra = ExtraThread.addFor(request);
        try {
            while (true) {
                String answer = send(order, Question.FIND, new byte[0], cookies).answer;
                if (!answer.equals(NO_ANSWER) || !mayWait.getAsBoolean() || System.nanoTime() - end >= 0) {
                    return answer;
                }
                LockSupport.parkNanos(Tasks.IDLE_POLL_INTERVAL.toNanos());
            }
        } finally {
            extra.remove();
        }
    }

    /** Forwards a visitor's request, retrying while the other slot restarts. Returns false if the port stays closed. */
    boolean forward(Request request, MoveOrder order) throws IOException {
        ExtraThread extra = ExtraThread.addFor(request);
        try {
            return forwardWhenListening(request, order);
        } finally {
            extra.remove();
        }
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
            forwarding.run(order.secret + " 1 " + request.getRemoteAddr());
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
    private Reply send(MoveOrder order, Question question, byte[] body, String cookies) {
        String head = String.join("\r\n",
                "POST " + context.getEncodedPath() + "/ HTTP/1.0",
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
            return readReply(new DataInputStream(new BufferedInputStream(socket.getInputStream())));
        } catch (IOException failure) {
            return new Reply(NO_ANSWER, new byte[0]);
        }
    }

    private static Reply readReply(DataInputStream response) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf(END_OF_HEAD, head.length() - END_OF_HEAD.length()) < 0) {
            head.append((char) response.readUnsignedByte());
        }
        Matcher answer = ANSWER.matcher(head);
        if (!answer.find()) {
            throw new IOException("the app has answered instead of the library");
        }
        Matcher length = LENGTH.matcher(head);
        byte[] body = new byte[length.find() ? Integer.parseInt(length.group(1)) : 0];
        response.readFully(body);
        // Wait for the server to close first. Otherwise each request would leave a local port in TIME_WAIT.
        response.read();
        return new Reply(answer.group(1), body);
    }

    private InetAddress address() {
        return OtherJvm.addressOf(Container.getService(context).findConnectors()[0]);
    }
}
