package sessioncluster.library.handover;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import org.apache.catalina.connector.Connector;
import org.apache.catalina.connector.Request;
import org.apache.catalina.util.SessionConfig;
import sessioncluster.library.memory.Visitors;
import sessioncluster.library.requests.Forwarding;
import sessioncluster.library.support.TextFiles;
import sessioncluster.library.support.Turns;

/**
 * Forwards requests to the app's other JVM on this host. During a handover, a request is forwarded if the other JVM is
 * currently using the request's session.
 */
public final class HandoverPeer {

    private static final int CONNECT_MILLISECONDS = 2000;
    // Authenticates forwarded requests, so that a visitor can't spoof a client address through Forwarding.HEADER.
    private static final String SECRET = UUID.randomUUID().toString();

    // The ID of the other JVM's slot; "" once that JVM has left the handover.
    volatile String id = "";

    private final Path folder;
    private final String ownId;
    private final Turns turns;

    HandoverPeer(Path folder, String ownId, Turns turns) {
        this.folder = folder;
        this.ownId = ownId;
        this.turns = turns;
    }

    /** Restores a forwarded request's client address. Returns how many times the request has been forwarded. */
    public static int receive(Request request) {
        return Forwarding.receive(request, SECRET);
    }

    /**
     * Writes this JVM's address, port and secret to a file that the other JVM reads. This JVM also takes a lock and
     * keeps it. The other JVM tests that lock in `isRunning`, to find out whether this JVM is still alive.
     */
    void introduce(Connector own) throws IOException {
        TextFiles.replace(folder.resolve(fileOf(ownId)), Forwarding.addressOf(own).getHostAddress() + " " + own.getLocalPort() + " " + SECRET);
        for (int tries = 0; tries < 1000 && !turns.tryToBegin(fileOf(ownId)); tries++) {
            // Retry, because the other JVM briefly takes the lock whenever it tests the lock in `isRunning`.
            Thread.yield();
        }
    }

    boolean isRunning() {
        return !id.isEmpty() && turns.isHeldByOtherJvm(fileOf(id));
    }

    /** Forwards a request to the other JVM. Returns false, having sent nothing, if connecting fails. */
    boolean answers(Request request, int hops) throws IOException {
        try (Socket socket = Forwarding.newSocket()) {
            String[] words;
            try {
                words = addressPortAndSecret();
                socket.connect(new InetSocketAddress(words[0], Integer.parseInt(words[1])), CONNECT_MILLISECONDS);
            } catch (IOException closed) {
                return false;
            }
            new Forwarding(request, socket).run(words[2], hops + 1);
            return true;
        }
    }

    /**
     * Tells the other JVM to drop its copy of a test visitor's session at once. `request` is the request that ended the
     * session. If the app limits the sessions per user, a leftover copy could block the test user's next login.
     */
    public void repeatEnd(Request request) {
        try {
            String[] words = addressPortAndSecret();
            URI uri = new URI("http", null, words[0], Integer.parseInt(words[1]), request.getContext().getPath() + "/", null, null);
            HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection(java.net.Proxy.NO_PROXY);
            connection.setConnectTimeout(CONNECT_MILLISECONDS);
            connection.setReadTimeout(CONNECT_MILLISECONDS);
            connection.setInstanceFollowRedirects(false);
            connection.setRequestMethod("OPTIONS");
            connection.setRequestProperty(Visitors.TEST_HEADER, Visitors.END);
            connection.setRequestProperty("Cookie", SessionConfig.getSessionCookieName(request.getContext()) + "=" + request.getRequestedSessionId());
            connection.getResponseCode();
            connection.disconnect();
        } catch (IOException | URISyntaxException unreachable) {
            // No retry is needed. The other JVM's periodic `HandoverPhases.sweep` will detect that the session has ended.
        }
    }

    private String[] addressPortAndSecret() throws IOException {
        return Files.readString(folder.resolve(fileOf(id))).split(" ");
    }

    private static String fileOf(String slotId) {
        return slotId + ".address";
    }
}
