package sessioncluster.library;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.catalina.Manager;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;
import org.springframework.core.NestedExceptionUtils;

/**
 * Moves sessions into or out of Redis, in a JVM that uses Spring Session.
 *
 * <p>An app server has two JVM instances, called slots. During a move, this JVM uses Redis, and the other slot keeps
 * its sessions in memory. The other slot saves and fetches Redis sessions by sending HTTP control requests to this
 * class.
 *
 * <p>The kit may instead switch to Redis by restarting a slot. The previous JVM then saves its sessions on disk, and
 * this class copies them into Redis.
 */
final class MoveReceiver {
    // The types of control request. The reply to each is DONE, NO, or an error message.
    //   PING     checks that Redis responds
    //   TRY      checks that a session could be stored in Redis, without saving the session
    //   SAVE     saves a session in Redis
    //   DELETE   undoes a SAVE whose result is unknown
    //   FIND     checks whether Redis has a session for the request's cookies. The other slot sends FIND before it
    //            forwards a request to this JVM, and waits if this JVM is shutting down
    //   EXPORT   returns a session from Redis, for the other slot to keep in memory
    //   RELEASE  deletes an exported session from Redis
    enum Question { PING, TRY, SAVE, DELETE, FIND, EXPORT, RELEASE }

    static final String DONE = "done";
    static final String NO = "no";
    // The prefix of a reply that reports a Redis failure. The requested change may or may not have happened.
    static final String REDIS_FAILS = "Redis ";
    // The name of the file that lists the sessions copied from disk into Redis, so that the copies can be deleted if
    // the move fails. The first line is the ID of the slot that made the copies, and each further line is a session ID.
    private static final String COPIES = "copies";
    final ForwardingGate gate = new ForwardingGate();
    private final Slot slot;
    private final RedisSessions sessions;
    private final OldCookies cookies;
    private final Fence fence = new Fence();
    private volatile Manager manager;
    private volatile RedisExport export;
    private String answered = "";

    MoveReceiver(Slot slot, Object filter, Object repository) {
        this.slot = slot;
        sessions = new RedisSessions(repository, slot);
        cookies = new OldCookies(filter, sessions);
    }

    /**
     * Prepares the receiver before the app's HTTP port opens. Tomcat's session manager is only needed to convert
     * sessions between the formats of Tomcat and Redis.
     */
    void start(Manager tomcatManager) throws IOException {
        manager = tomcatManager;
        export = new RedisExport(slot, sessions, manager);
        export.start();
        deleteAbandonedCopies();
        if (slot.description.works(Hook.MOVE) && slot.description.works(Hook.REPOSITORY)) {
            slot.description.addFlag("takes");
            slot.description.addFlag("exports");
        }
        if (sessions.roundTrip.usesJava) {
            slot.description.addFlag("javaserializer");
        }
        if (Files.exists(slot.savedForRedis())) {
            Tasks.every(Tasks.IDLE_POLL_INTERVAL, "move the saved sessions into Redis", this::followOrder);
        }
    }

    /** Intercepts each request before the app. Returns true if the request is handled and must not reach the app. */
    boolean answers(Request request) throws IOException {
        if (export != null && export.isRestoring()) {
            request.getResponse().setStatus(HttpURLConnection.HTTP_UNAVAILABLE);
            return true;
        }
        String question = request.getCoyoteRequest().getHeader(MoveOrder.HEADER);
        boolean isMarked = question != null || request.getCoyoteRequest().getHeader(OtherJvm.HEADER) != null;
        MoveOrder order = isMarked ? MoveOrder.read(slot) : null;
        if (order != null) {
            String[] words = String.valueOf(question).split(" ");
            if (words.length == 2 && order.hasSecret(words[0])) {
                ByteArrayOutputStream body = new ByteArrayOutputStream();
                // Refuse control requests until this JVM has passed the kit's health checks. A successful reply could
                // make the other slot forward visitors to a broken app. Requests in the phase `try` are allowed,
                // because that phase moves only the kit's test sessions.
                boolean mustWait = !order.phase.equals("try") && slot.isUnchecked();
                String answer = mustWait ? OtherSlot.NO_ANSWER : answerTo(Question.valueOf(words[1]), order, request, body);
                request.getResponse().setHeader(MoveOrder.HEADER, answer.replaceAll("[^ -~]", "?"));
                request.getResponse().setContentLength(body.size());
                request.getResponse().getCoyoteResponse().doWrite(ByteBuffer.wrap(body.toByteArray()));
                return true;
            }
            OtherJvm.receive(request, order.secret);
        }
        cookies.note(request);
        return false;
    }

    private String answerTo(Question question, MoveOrder order, Request request, OutputStream body) throws IOException {
        try {
            switch (question) {
                case PING:
                    fence.beginRound();
                    sessions.has("ping");
                    slot.singletons.update();
                    return DONE;
                case FIND:
                    String found = cookies.hasSession(request) ? DONE : NO;
                    return gate.admit() ? found : OtherSlot.NO_ANSWER;
                case DELETE:
                    String id = idIn(request);
                    return changeRedis(question, request, () -> sessions.remove(id));
                case EXPORT:
                    return writeExport(idIn(request), body);
                case RELEASE:
                    return release(idIn(request), request);
                default:
                    MovingSession session = MovingSession.read(request.getStream(), slot, classes());
                    requireFit(session, order);
                    return question == Question.SAVE ? changeRedis(question, request, () -> sessions.save(session)) : DONE;
            }
        } catch (Obstacle obstacle) {
            return obstacle.getMessage();
        } catch (RuntimeException failure) {
            return reasonOf(failure);
        }
    }

    /**
     * Throws if the app's serializer can't store the session intact, and reports a certain fault to the kit in a
     * separate file. Unlike the other reasons why a session can't move, such a fault also affects new visitors.
     */
    private void requireFit(MovingSession session, MoveOrder order) throws IOException {
        try {
            sessions.roundTrip.require(session.attributes);
        } catch (Obstacle fault) {
            if (!fault.mayBeHarmless) {
                Report.replace(slot.runtimeFolder().orElseThrow().resolve("unfit"), order.attempt + "\nunfit " + fault.getMessage() + "\n");
            }
            throw fault;
        }
    }

    private static String idIn(Request question) throws IOException {
        return new String(question.getStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private String writeExport(String id, OutputStream body) throws IOException {
        byte[] packed = export.pack(id);
        if (packed == null) {
            return NO;
        }
        body.write(packed);
        return DONE;
    }

    private String release(String id, Request request) {
        AtomicBoolean hasExisted = new AtomicBoolean();
        String answer = changeRedis(Question.RELEASE, request, () -> hasExisted.set(sessions.remove(id)));
        // Remove the session from Spring Security's SessionRegistry. The session now belongs to the other slot, so a
        // later logout wouldn't remove the entry in this JVM. The stale entry would count towards maximumSessions, and
        // could block the user's next login.
        slot.logins.forget(id);
        return answer.equals(DONE) && !hasExisted.get() ? NO : answer;
    }

    private String changeRedis(Question question, Request request, Runnable change) {
        return fence.runInOrder(question, request.getHeader(Fence.HEADER), change) ? DONE : OtherSlot.NO_ANSWER;
    }

    /** Describes a Redis failure without the exception's message, which may contain a session ID. */
    static String reasonOf(RuntimeException failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        if (String.valueOf(cause.getMessage()).startsWith("OOM ")) {
            return REDIS_FAILS + "is full. Raise redis_memory_percent, and deploy again";
        }
        return REDIS_FAILS + "has failed with " + cause.getClass().getSimpleName() + ". Deploy again when it works";
    }

    private void followOrder() throws IOException {
        MoveOrder order = MoveOrder.read(slot);
        boolean isForThisJvm = order != null && List.of("load", "test").contains(order.phase) && order.slotId.equals(slot.ownId());
        if (!isForThisJvm || order.attempt.equals(answered)) {
            return;
        }
        answered = order.attempt;
        try {
            if (order.phase.equals("load")) {
                order.answer(slot, moveSavedSessions(order), 0, "");
            } else {
                testSavedSessions(order);
                order.answer(slot, 0, 0, "");
            }
        } catch (Obstacle obstacle) {
            order.answer(slot, 0, 0, obstacle.getMessage());
        } catch (RuntimeException failure) {
            order.answer(slot, 0, 0, reasonOf(failure));
        }
    }

    private void testSavedSessions(MoveOrder order) throws IOException {
        List<StandardSession> real = SavedSessions.read(slot.savedForRedis(), manager, slot, (test, skipped, travel) -> { });
        for (StandardSession each : real.subList(0, Math.min(real.size(), Inspection.SAMPLE))) {
            requireFit(MovingSession.of(each), order);
        }
    }

    /**
     * Moves the sessions that the previous JVM saved on disk into Redis. Returns the number of sessions moved, not
     * counting the kit's test sessions.
     */
    private int moveSavedSessions(MoveOrder order) throws IOException {
        List<MovingSession> saved = new ArrayList<>();
        List<MovingSession> tests = new ArrayList<>();
        List<StandardSession> real = SavedSessions.read(slot.savedForRedis(), manager, slot, (test, skipped, travel) -> {
            SessionInput.requireRestored(skipped);
            MovingSession session = MovingSession.of(test);
            sessions.roundTrip.require(session.attributes);
            tests.add(session);
        });
        for (StandardSession each : real) {
            MovingSession session = MovingSession.of(each);
            requireFit(session, order);
            saved.add(session);
        }
        List.of(saved, tests).forEach(all -> all.removeIf(session -> session.hasExpired() || !SessionIds.canMove(session.id)));
        List<String> lines = new ArrayList<>(List.of(slot.ownId()));
        Stream.concat(saved.stream(), tests.stream()).forEach(session -> lines.add(session.id));
        Files.write(copies(), lines, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.SYNC);
        try {
            saveWhileOrdered(saved, order);
        } catch (IOException | RuntimeException failure) {
            // The kit will roll back to a JVM that loads all sessions from disk, so undo the partial move.
            Tasks.attempt("delete the copies in Redis", this::deleteCopies);
            throw failure;
        }
        Tasks.attemptSilently(() -> saveWhileOrdered(tests, order));
        return saved.size();
    }

    /**
     * Saves the sessions in Redis, but throws as soon as the kit has cancelled the move, for example after a timeout.
     * After cancelling, the kit rolls back to in-memory sessions, so the copies in Redis would become stale. The
     * exception makes the caller delete the copies.
     */
    private void saveWhileOrdered(List<MovingSession> all, MoveOrder order) throws IOException {
        for (MovingSession session : all) {
            sessions.save(session);
            MoveOrder current = MoveOrder.read(slot);
            if (current == null || !current.attempt.equals(order.attempt)) {
                throw new IOException("the kit has stopped waiting");
            }
        }
    }

    /**
     * Deletes the copies of sessions that a failed move has left in Redis.
     *
     * <p>After a failed move, visitors keep using their in-memory sessions. A logout then ends the in-memory session,
     * but not the copy in Redis. This JVM would later load the copy, and so log the visitor in again.
     */
    private void deleteAbandonedCopies() throws IOException {
        if (Files.exists(copies()) && !Files.readString(copies()).startsWith(slot.ownId() + "\n")) {
            deleteCopies();
        }
    }

    private void deleteCopies() throws IOException {
        Files.readAllLines(copies()).stream().skip(1).forEach(sessions::remove);
        Files.delete(copies());
    }

    private Path copies() {
        return slot.sharedFolder().resolve(COPIES);
    }

    private ClassLoader classes() {
        return manager.getContext().getLoader().getClassLoader();
    }
}
