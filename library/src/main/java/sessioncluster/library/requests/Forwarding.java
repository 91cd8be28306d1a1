package sessioncluster.library.requests;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.connector.Request;
import org.apache.coyote.ActionCode;
import org.apache.coyote.Response;
import org.apache.tomcat.util.http.MimeHeaders;
import sessioncluster.library.support.Tasks;

/**
 * Proxies one request to the app's other JVM on the same server, and streams the response back.
 *
 * <p>This class implements HTTP itself, because the JDK's clients would replace the Host header. A third-party client
 * isn't an option, because this code runs inside the app and can't add dependencies to it.
 */
public final class Forwarding {

    public static final String HEADER = "Session-Cluster-Forwarded";
    // The key for Tomcat's Request.setNote. The note is set if the response is a stream of server-sent events.
    public static final String EVENT_STREAM_NOTE = "session-cluster.event-stream";

    private static final Set<String> HOP_BY_HOP_HEADERS = Set.of("connection", "keep-alive", "transfer-encoding", "expect");
    private static final int SWITCHING_PROTOCOLS = 101;
    private static final int BAD_GATEWAY = 502;
    private static final long UNTIL_THE_END = Long.MAX_VALUE;
    private static final Duration VISITOR_CHECK_INTERVAL = Duration.ofSeconds(1);

    private final Request request;
    private final Response response;
    private final Socket socket;
    private final OutputStream out;
    private final InputStream in;
    private final byte[] buffer = new byte[16 * 1024];
    private boolean hasReadWholeRequest;
    private boolean isTunnel;

    public Forwarding(Request request, Socket socket) throws IOException {
        this.request = request;
        this.socket = socket;
        response = request.getResponse().getCoyoteResponse();
        socket.setTcpNoDelay(true);
        socket.setSoTimeout((int) VISITOR_CHECK_INTERVAL.toMillis());
        out = new BufferedOutputStream(socket.getOutputStream());
        in = new BufferedInputStream(new WhileVisitorWaits(socket.getInputStream()));
    }

    /**
     * Returns an interruptible socket. At shutdown, Tomcat interrupts its threads and waits for them to end. A thread
     * that is blocked on a plain socket would ignore the interrupt, and so delay the shutdown.
     */
    public static Socket newSocket() throws IOException {
        return SocketChannel.open().socket();
    }

    /** Restores a forwarded request's client address. Returns how many times the request has been forwarded. */
    public static int receive(Request request, String secret) {
        String header = request.getCoyoteRequest().getHeader(HEADER);
        String[] words = header == null ? new String[0] : header.split(" ");
        if (words.length != 3 || !isSecret(words[0], secret)) {
            return 0;
        }
        request.getCoyoteRequest().getMimeHeaders().removeHeader(HEADER);
        request.setRemoteAddr(words[2]);
        request.setRemoteHost(words[2]);
        return Integer.parseInt(words[1]);
    }

    public static boolean isSecret(String given, String secret) {
        return MessageDigest.isEqual(given.getBytes(StandardCharsets.ISO_8859_1), secret.getBytes(StandardCharsets.ISO_8859_1));
    }

    public static InetAddress addressOf(Connector connector) {
        InetAddress address = (InetAddress) connector.getProperty("address");
        return address == null || address.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : address;
    }

    /** Returns whether the request has become a WebSocket, which goes on using the socket. */
    public boolean isTunnel() {
        return isTunnel;
    }

    public void run(String secret, int hops) {
        ShutdownDelay.begin(request);
        try {
            exchange(secret + " " + hops + " " + request.getRemoteAddr());
        } finally {
            ShutdownDelay.end(request);
        }
    }

    private void exchange(String mark) {
        try {
            send(mark);
        } catch (IOException cutOff) {
            // Close the sending side of the socket, so that the other JVM doesn't wait for the rest of an aborted
            // upload. Keep the receiving side open, because the other JVM may have responded without reading the body.
            Tasks.attempt("end a forwarded request", () -> {
                if (!socket.isClosed()) {
                    socket.shutdownOutput();
                }
            });
        }
        try {
            receive();
        } catch (IOException | RuntimeException cutOff) {
            if (response.isCommitted()) {
                response.action(ActionCode.CLOSE_NOW, null);
            } else {
                response.reset();
                response.setStatus(BAD_GATEWAY);
            }
        }
    }

    private void send(String mark) throws IOException {
        String query = request.getQueryString();
        writeLine(request.getMethod() + " " + request.getRequestURI() + (query == null ? "" : "?" + query) + " HTTP/1.1");
        MimeHeaders headers = request.getCoyoteRequest().getMimeHeaders();
        for (int index = 0; index < headers.size(); index++) {
            String name = headers.getName(index).toString();
            if (isPassedOn(name) && !name.equalsIgnoreCase(HEADER)) {
                writeLine(name + ": " + headers.getValue(index));
            }
        }
        boolean isChunked = headers.getValue("transfer-encoding") != null;
        if (isChunked) {
            writeLine("Transfer-Encoding: chunked");
        }
        writeLine(HEADER + ": " + mark);
        writeLine(WebSocketTunnel.isHandshake(request) ? "Connection: upgrade" : "Connection: close");
        writeLine("");
        InputStream body = request.getStream();
        for (int count = body.read(buffer); count > 0; count = body.read(buffer)) {
            if (isChunked) {
                writeLine(Integer.toHexString(count));
            }
            out.write(buffer, 0, count);
            if (isChunked) {
                writeLine("");
            }
        }
        hasReadWholeRequest = true;
        if (isChunked) {
            writeLine("0");
            writeLine("");
        }
        out.flush();
    }

    private void receive() throws IOException {
        response.setStatus(Integer.parseInt(readLine().split(" ")[1]));
        boolean isChunked = false;
        for (String line = readLine(); !line.isEmpty(); line = readLine()) {
            String[] header = line.split(": ?", 2);
            isChunked |= header[0].equalsIgnoreCase("transfer-encoding");
            if (header[0].equalsIgnoreCase("content-length")) {
                response.setContentLength(Long.parseLong(header[1]));
            } else if (isPassedOn(header[0])) {
                // Add the header directly, because Tomcat's Response.addHeader would rewrite a Content-Type value.
                response.getMimeHeaders().addValue(header[0]).setString(header[1]);
            }
        }
        if (response.getStatus() == SWITCHING_PROTOCOLS) {
            openTunnel();
            return;
        }
        if (String.valueOf(response.getMimeHeaders().getHeader("Content-Type")).startsWith(EventStreams.EVENTS)) {
            request.setNote(EVENT_STREAM_NOTE, true);
            // The stream never ends, and the browser reconnects.
            ShutdownDelay.end(request);
        }
        // Send the headers now, because a stream's first event may come much later.
        flushToVisitor();
        if (request.getMethod().equals("HEAD")) {
            return;
        }
        if (!isChunked) {
            pass(response.getContentLengthLong() < 0 || response.getStatus() == 304 ? UNTIL_THE_END : response.getContentLengthLong());
            return;
        }
        for (long size = Long.parseLong(readLine(), 16); size > 0; size = Long.parseLong(readLine(), 16)) {
            pass(size);
            readLine();
        }
    }

    private void openTunnel() throws IOException {
        response.setHeader("Connection", "upgrade");
        // Flush in order to detect a disconnected visitor before the tunnel takes over the socket to the other JVM.
        // Tomcat never starts a tunnel for a disconnected visitor, so nothing would close that socket.
        flushToVisitor();
        WebSocketTunnel.open(request, socket, in);
        isTunnel = true;
    }

    private void pass(long bytes) throws IOException {
        for (long left = bytes; left > 0;) {
            int count = in.read(buffer, 0, (int) Math.min(left, buffer.length));
            if (count < 0 && bytes == UNTIL_THE_END) {
                return;
            } else if (count < 0) {
                throw new EOFException();
            }
            response.doWrite(ByteBuffer.wrap(buffer, 0, count));
            flushToVisitor();
            left -= count;
        }
    }

    /** Flushes the response, and throws if that fails. Tomcat itself only records the failure. */
    private void flushToVisitor() throws IOException {
        response.action(ActionCode.CLIENT_FLUSH, null);
        if (response.isExceptionPresent()) {
            throw new IOException("the visitor has left");
        }
    }

    /**
     * Returns whether the visitor has disconnected. When a connection is closed, Tomcat reports that bytes are ready to
     * be read. These can't be real bytes, because nginx sends nothing more while it waits for the response.
     */
    private boolean hasVisitorLeft() {
        if (!hasReadWholeRequest) {
            return false;
        }
        request.getCoyoteRequest().action(ActionCode.AVAILABLE, Boolean.TRUE);
        return request.getCoyoteRequest().getAvailable() > 0;
    }

    private static boolean isPassedOn(String header) {
        return !HOP_BY_HOP_HEADERS.contains(header.toLowerCase(Locale.ROOT));
    }

    private void writeLine(String line) throws IOException {
        out.write((line + "\r\n").getBytes(StandardCharsets.ISO_8859_1));
    }

    private String readLine() throws IOException {
        StringBuilder line = new StringBuilder();
        for (int each = in.read(); each != '\n'; each = in.read()) {
            if (each < 0) {
                throw new EOFException();
            } else if (each != '\r') {
                line.append((char) each);
            }
        }
        return line.toString();
    }

    /**
     * Reads from the other JVM, and checks at each read timeout whether the visitor is still connected. Without this
     * check, a disconnect would go unnoticed until the other JVM sends data and the write to the visitor fails.
     */
    private final class WhileVisitorWaits extends FilterInputStream {

        WhileVisitorWaits(InputStream fromOtherJvm) {
            super(fromOtherJvm);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            while (true) {
                try {
                    return super.read(bytes, offset, length);
                } catch (SocketTimeoutException silence) {
                    if (hasVisitorLeft()) {
                        throw new IOException("the visitor has left");
                    }
                }
            }
        }
    }
}
