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
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.catalina.Manager;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.NestedExceptionUtils;

/**
 * In a JVM with Spring Session: answers the other slot's questions, and saves that slot's sessions, or those of this slot's
 * previous JVM, in Redis.
 */
final class MoveReceiver {
    // What the other slot can ask; the last two belong to a move out of Redis. An answer is DONE, NO, or a reason.
    enum Question { PING, TRY, SAVE, DELETE, FIND, EXPORT, RELEASE }

    static final String DONE = "done";
    static final String NO = "no";
    // The beginning of the reason after which Redis may have a copy or not.
    static final String REDIS_FAILS = "Redis ";
    // In the folder of both slots: the ID of a slot that was loading saved sessions, and their IDs in Redis.
    private static final String COPIES = "copies";
    private final Slot slot;
    private final RedisSessions sessions;
    private final OldCookies cookies;
    private final Fence fence = new Fence();
    private volatile Manager manager;
    private volatile RedisExport export;
    private String answered = "";

    private MoveReceiver(Slot slot, Object filter, Object repository) {
        this.slot = slot;
        sessions = new RedisSessions(repository, slot.code);
        cookies = new OldCookies(filter, sessions);
    }

    /** Returns null unless Spring Session's filter keeps the sessions in Redis. */
    static MoveReceiver behind(Object filter, Slot slot) {
        Object bean = new DirectFieldAccessor(filter).getPropertyValue("sessionRepository");
        Object repository = StoredSessions.targetOf(bean);
        return RedisSessions.supports(repository) ? new MoveReceiver(slot, filter, repository) : null;
    }

    /** Before the port opens. Tomcat's manager has no sessions here, but can read saved ones. */
    void start(Manager tomcats) throws IOException {
        manager = tomcats;
        export = new RedisExport(slot, sessions, manager);
        export.start();
        deleteAbandonedCopies();
        slot.description.addFlag("takes");
        slot.description.addFlag("exports");
        if (Files.exists(slot.savedForRedis())) {
            Tasks.every(Tasks.IDLE_LOOK, "move the saved sessions into Redis", this::followOrder);
        }
    }

    /** Sees each request before the app; returns true if it has been answered here. */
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
                // While this slot restarts, the other one must not forward visitors to a revision that has yet to pass its checks.
                boolean mustWait = !order.phase.equals("try") && slot.isUnchecked();
                String answer = mustWait ? OtherSlot.NO_ANSWER : answerTo(Question.valueOf(words[1]), request, body);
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

    private String answerTo(Question question, Request request, OutputStream body) throws IOException {
        try {
            switch (question) {
                case PING:
                    fence.beginRound();
                    sessions.has("ping");
                    slot.singletons.update();
                    return DONE;
                case FIND:
                    return cookies.hasSession(request) ? DONE : NO;
                case DELETE:
                    String id = idIn(request);
                    return changeRedis(question, request, () -> sessions.remove(id));
                case EXPORT:
                    return writeExport(idIn(request), body);
                case RELEASE:
                    return release(idIn(request), request);
                default:
                    MovingSession session = MovingSession.read(request.getStream(), slot, classes());
                    sessions.roundTrip.require(session.attributes);
                    return question == Question.SAVE ? changeRedis(question, request, () -> sessions.save(session)) : DONE;
            }
        } catch (Obstacle obstacle) {
            return obstacle.getMessage();
        } catch (RuntimeException failure) {
            return reasonOf(failure);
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
        // This JVM would never hear of the session's logout, and might refuse the user's next login.
        slot.logins.forget(id);
        return answer.equals(DONE) && !hasExisted.get() ? NO : answer;
    }

    private String changeRedis(Question question, Request request, Runnable change) {
        return fence.runInOrder(question, request.getHeader(Fence.HEADER), change) ? DONE : OtherSlot.NO_ANSWER;
    }

    /** The exception's message may quote a session's key. */
    static String reasonOf(RuntimeException failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        if (String.valueOf(cause.getMessage()).startsWith("OOM ")) {
            return REDIS_FAILS + "is full. Raise redis_memory_percent, and deploy again";
        }
        return REDIS_FAILS + "has failed with " + cause.getClass().getSimpleName() + ". Deploy again when it works";
    }

    private void followOrder() throws IOException {
        MoveOrder order = MoveOrder.read(slot);
        boolean isOwn = order != null && order.phase.equals("load") && order.slotId.equals(slot.ownId());
        if (!isOwn || order.attempt.equals(answered)) {
            return;
        }
        answered = order.attempt;
        try {
            order.answer(slot, moveSavedSessions(order), 0, "");
        } catch (Obstacle obstacle) {
            order.answer(slot, 0, 0, obstacle.getMessage());
        } catch (RuntimeException failure) {
            order.answer(slot, 0, 0, reasonOf(failure));
        }
    }

    /** All or none, because the kit returns to the saved sessions after a failure. Returns their number. */
    private int moveSavedSessions(MoveOrder order) throws IOException {
        List<MovingSession> saved = new ArrayList<>();
        List<MovingSession> tests = new ArrayList<>();
        List<StandardSession> real = SavedSessions.read(slot.savedForRedis(), manager, slot, (test, skipped, travel) -> {
            SessionInput.requireRestored(skipped);
            prepare(test).ifPresent(tests::add);
        });
        for (StandardSession each : real) {
            prepare(each).ifPresent(saved::add);
        }
        List<String> lines = new ArrayList<>(List.of(slot.ownId()));
        Stream.concat(saved.stream(), tests.stream()).forEach(session -> lines.add(session.id));
        Files.write(copies(), lines, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.SYNC);
        try {
            saveWhileOrdered(saved, order);
        } catch (IOException | RuntimeException failure) {
            Tasks.attempt("delete the copies in Redis", this::deleteCopies);
            throw failure;
        }
        Tasks.attemptSilently(() -> saveWhileOrdered(tests, order));
        return saved.size();
    }

    /** Returns nothing if no visitor could use the session. Throws an Obstacle if Redis can't keep it. */
    private Optional<MovingSession> prepare(StandardSession saved) throws IOException {
        MovingSession session = MovingSession.of(saved);
        sessions.roundTrip.require(session.attributes);
        return !session.hasExpired() && SessionIds.canMove(session.id) ? Optional.of(session) : Optional.empty();
    }

    /** The kit withdraws the order when it stops waiting. Visitors then go on, and a late copy would undo their logout. */
    private void saveWhileOrdered(List<MovingSession> all, MoveOrder order) throws IOException {
        for (MovingSession session : all) {
            sessions.save(session);
            MoveOrder current = MoveOrder.read(slot);
            if (current == null || !current.attempt.equals(order.attempt)) {
                throw new IOException("the kit has stopped waiting");
            }
        }
    }

    /** The sessions of a failed move have gone on in memory. Their copies would undo a logout there. */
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
