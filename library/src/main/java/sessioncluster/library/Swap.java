package sessioncluster.library;

import static sessioncluster.library.MoveReceiver.DONE;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.catalina.Lifecycle;
import org.apache.catalina.Session;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardManager;

/**
 * Runs a swap (a change between in-memory and Redis sessions) in the JVM with in-memory sessions. It polls the file
 * with the kit's order, the command that names the swap's current phase (see MoveOrder). It also forwards requests
 * whose session is in Redis to the other slot, the server's JVM with Spring Session. MoveGiver moves sessions into
 * Redis, and RedisImport moves them out.
 */
final class Swap {
    private final StandardManager manager;
    private final Slot slot;
    private final OtherSlot otherSlot;
    private final MoveGiver giver;
    private final RedisImport importer;
    private final AtomicBoolean hasThread = new AtomicBoolean();
    private volatile MoveOrder order;
    private String attempt = "";

    Swap(StandardManager manager, Slot slot) {
        this.manager = manager;
        this.slot = slot;
        otherSlot = new OtherSlot(manager.getContext());
        importer = new RedisImport(manager, slot, otherSlot);
        giver = new MoveGiver(manager, slot, otherSlot, importer::forget);
    }

    /**
     * Reads the current order, and registers the shutdown listener. Call this before the port opens, because the JVM
     * may be restarting in the middle of a swap.
     */
    void start() throws IOException {
        readOrder();
        manager.addLifecycleListener(event -> {
            if (Lifecycle.BEFORE_STOP_EVENT.equals(event.getType())) {
                giver.stop();
                importer.stop();
            }
        });
        // Tell the kit that this JVM can import sessions from Redis, but only if the app uses Tomcat's sessions. An app
        // with another session store would never see the imported sessions.
        if (slot.report.hidden().isEmpty()) {
            slot.description.addFlag("imports");
        }
    }

    /**
     * Starts the thread that follows the kit's orders when the first order appears, so an app that never swaps has no
     * such thread.
     */
    void wakeIfOrdered() {
        if (!hasThread.get() && slot.moveOrderFile().orElseThrow().toFile().exists() && !hasThread.getAndSet(true)) {
            Tasks.every(Duration.ofMillis(100), "move the sessions in a swap", this::followOrder);
        }
    }

    /** Registers the request as open. Returns null if the request has been forwarded or refused with 503 instead. */
    OpenRequests.Open admit(Request request) throws IOException {
        RedisImport.Visit visit = order == null ? null : importer.begin(request);
        try {
            if (visit != null) {
                if (importer.isInDoubt(request)) {
                    request.getResponse().setStatus(HttpURLConnection.HTTP_UNAVAILABLE);
                    return null;
                }
                // The session may have been imported while the request was waiting.
                SessionIds.resolve(request);
            }
            OpenRequests.Open open = slot.requests.begin(request);
            return forwardsOrRefuses(open) ? null : open;
        } finally {
            if (visit != null) {
                visit.end();
            }
        }
    }

    private boolean forwardsOrRefuses(OpenRequests.Open open) throws IOException {
        MoveOrder current = order;
        Place place = current == null ? Place.HERE : placeOfSession(open, current);
        if (place == Place.HERE) {
            return false;
        }
        open.end();
        if (place == Place.UNKNOWN || !otherSlot.forward(open.request, current)) {
            open.request.getResponse().setStatus(HttpURLConnection.HTTP_UNAVAILABLE);
        }
        return true;
    }

    private Place placeOfSession(OpenRequests.Open open, MoveOrder current) throws IOException {
        // A session is in doubt while its save in Redis is unconfirmed. MoveGiver first removes a saved session from
        // Tomcat, and then clears sessionInDoubt. Reading the two in the opposite sequence ensures that a session that
        // has just moved is never served from memory.
        Session doubtful = giver.sessionInDoubt();
        Session own = manager.findSession(open.requestedId);
        if (own != null) {
            return own == doubtful ? Place.UNKNOWN : Place.HERE;
        }
        if (current.phase.equals("move")) {
            return Place.IN_REDIS;
        }
        if (importer.hasTaken(open.request)) {
            return Place.HERE;
        }
        // If Redis or the other slot is down, wait or fail rather than treat the session as ended. The app would
        // otherwise create a new session, whose cookie would replace the visitor's valid cookie.
        BooleanSupplier needsAnswer = () -> order != null && !current.phase.equals("try") && mayHaveSessionInRedis(open.request, current);
        String answer = otherSlot.findSession(open.request, current, needsAnswer);
        if (OtherSlot.isFailure(answer) && needsAnswer.getAsBoolean()) {
            return Place.UNKNOWN;
        }
        return answer.equals(DONE) ? Place.IN_REDIS : Place.HERE;
    }

    /**
     * Returns whether the request has a cookie whose session may be in Redis. IDs that this slot has issued don't
     * count, because their visitors must be able to log in again while Redis is down.
     */
    private boolean mayHaveSessionInRedis(Request request, MoveOrder current) {
        String ownSuffix = "." + slot.ownId();
        boolean hasSpringCookie = Arrays.stream(SessionIds.cookiesOf(request).split("; *"))
                .anyMatch(cookie -> cookie.startsWith(current.cookie + "=") && !cookie.endsWith(ownSuffix));
        return hasSpringCookie || SessionIds.ofTomcat(request).anyMatch(id -> !id.endsWith(ownSuffix));
    }

    private void readOrder() throws IOException {
        MoveOrder found = MoveOrder.read(slot);
        order = found != null && found.slotId.equals(slot.ownId()) ? found : null;
    }

    private void followOrder() throws IOException {
        readOrder();
        MoveOrder current = order;
        if (current == null) {
            giver.endMove();
            importer.endMove();
            return;
        }
        boolean isNewAttempt = !current.attempt.equals(attempt);
        attempt = current.attempt;
        giver.follow(current, isNewAttempt);
        importer.follow(current, isNewAttempt);
        if (isNewAttempt && current.phase.equals("follow")) {
            current.answer(slot, 0, 0, "");
        }
    }

    /** Where a request's session is. A request without a session is served HERE. */
    private enum Place { HERE, IN_REDIS, UNKNOWN }
}
