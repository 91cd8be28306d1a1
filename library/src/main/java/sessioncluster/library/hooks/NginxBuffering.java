package sessioncluster.library.hooks;

import java.lang.reflect.Field;
import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.catalina.connector.OutputBuffer;
import org.apache.catalina.connector.Request;
import org.apache.coyote.AbstractProcessor;
import org.apache.coyote.ActionCode;
import org.apache.coyote.ActionHook;
import org.apache.coyote.Response;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.springframework.util.ReflectionUtils;
import sessioncluster.library.slot.Hook;
import sessioncluster.library.support.Tasks;

/**
 * Asks nginx to buffer pages and downloads, so that a slow visitor doesn't occupy one of the app's threads. nginx can't
 * decide that itself: buffering would delay a stream, and only the response shows whether it is one.
 *
 * <p>nginx offers buffering with a request header, whose value is the most bytes that it writes to disk for one
 * response. This Tomcat hook accepts the offer with the response header X-Accel-Buffering. Tomcat reuses its response
 * objects, and each one keeps its hook.
 */
final class NginxBuffering implements ActionHook {

    private static final String OFFER = "SessionClusterBufferLimit";
    private static final String ANSWER = "X-Accel-Buffering";
    // A response of this size fits into the memory that nginx uses even without buffering (proxy_buffer_size).
    private static final long SMALL = 32 * 1024;
    // A stream of these types may begin with a large piece, such as a log's earlier lines, before its first flush.
    private static final Pattern STREAM_TYPES = Pattern.compile("(?i)text/(event-stream|plain)|multipart/x-mixed-replace"
            + "|application/(x-)?(ndjson|jsonl|json-seq|stream\\+|grpc)");
    private static final long NO_TIMEOUT = -1;

    private static final Field HOOK = ReflectionUtils.findField(Response.class, "hook");
    private static final Field SOCKET = ReflectionUtils.findField(AbstractProcessor.class, "socketWrapper");
    private static final Field OUTPUT = ReflectionUtils.findField(org.apache.catalina.connector.Response.class, "outputBuffer");
    private static final Field IS_FLUSHING = ReflectionUtils.findField(OutputBuffer.class, "doFlush");

    private static volatile boolean isEnabled;

    private final Response response;
    private final Object output;
    private final AbstractProcessor tomcat;
    private volatile Runnable restoreTimeout;

    private NginxBuffering(Response response, Object output, AbstractProcessor tomcat) {
        this.response = response;
        this.output = output;
        this.tomcat = tomcat;
    }

    /** Throws if this version of Tomcat lacks one of the fields. */
    static void enable() {
        for (Field field : new Field[] {HOOK, SOCKET, OUTPUT, IS_FLUSHING}) {
            Objects.requireNonNull(field, "Tomcat lacks a field that the library reads").setAccessible(true);
        }
        isEnabled = true;
    }

    /** Must be called before a BeforeResponse is added, because that hook restores the hook that it has found. */
    static void addTo(Request request) throws IllegalAccessException {
        Response response = request.getResponse().getCoyoteResponse();
        if (isEnabled && HOOK.get(response) instanceof AbstractProcessor && request.getHeader(OFFER) != null) {
            AbstractProcessor tomcat = (AbstractProcessor) HOOK.get(response);
            HOOK.set(response, new NginxBuffering(response, OUTPUT.get(request.getResponse()), tomcat));
        }
    }

    @Override
    public void action(ActionCode code, Object parameter) {
        if ((code == ActionCode.COMMIT || code == ActionCode.CLIENT_FLUSH) && !response.isCommitted()) {
            Tasks.attempt(Hook.BUFFERING.task, () -> answerOffer(code));
        }
        tomcat.action(code, parameter);
        if (code == ActionCode.CLOSE && restoreTimeout != null) {
            restoreTimeout.run();
            restoreTimeout = null;
        }
    }

    private void answerOffer(ActionCode code) throws IllegalAccessException {
        String offer = response.getRequest().getHeader(OFFER);
        if (offer == null) {
            return;
        }
        // The header is already there if the app has set it, or if the other JVM has served a forwarded request.
        if (header(ANSWER).isEmpty() && gainsFromBuffering(code, Long.parseLong(offer))) {
            response.setHeader(ANSWER, "yes");
        }
        if (header(ANSWER).equalsIgnoreCase("yes")) {
            suspendWriteTimeout();
        }
    }

    private boolean gainsFromBuffering(ActionCode code, long limit) throws IllegalAccessException {
        long length = response.getContentLengthLong();
        // A response above the limit would take disk space, and occupy its thread all the same.
        return length < 0 ? !isStream(code) : length > SMALL && length <= limit;
    }

    /** A response of unknown length is sent either because the app flushes it, or because Tomcat's buffer is full. */
    private boolean isStream(ActionCode code) throws IllegalAccessException {
        if (header("Content-Disposition").startsWith("attachment")) {
            return false;
        }
        boolean isFlushed = code == ActionCode.CLIENT_FLUSH || IS_FLUSHING.getBoolean(output);
        return isFlushed || STREAM_TYPES.matcher(String.valueOf(response.getContentType())).lookingAt();
    }

    /**
     * Once nginx's file has reached its limit, nginx reads no more until the visitor has downloaded that file. Tomcat
     * would time out during this pause, and truncate the response. nginx still disconnects a visitor who stops reading.
     */
    private void suspendWriteTimeout() throws IllegalAccessException {
        SocketWrapperBase<?> socket = (SocketWrapperBase<?>) SOCKET.get(tomcat);
        long usual = socket.getWriteTimeout();
        socket.setWriteTimeout(NO_TIMEOUT);
        restoreTimeout = () -> socket.setWriteTimeout(usual);
    }

    private String header(String name) {
        return Objects.toString(response.getMimeHeaders().getHeader(name), "");
    }
}
