package sessioncluster.library;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.catalina.Manager;
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.NestedExceptionUtils;

/** In a JVM with Spring Session: saves the sessions of the other slot, or those of this slot's previous JVM, in Redis. */
final class MoveReceiver {
    // What the giver can ask. An answer is DONE, NO, or a reason.
    enum Question { PING, TRY, SAVE, DELETE, FIND }

    static final String DONE = "done";
    static final String NO = "no";
    // The beginning of the reason after which Redis may have a copy or not.
    static final String REDIS_FAILS = "Redis ";
    // In the folder of both slots: the ID of a slot that was loading saved sessions, and their IDs in Redis.
    private static final String COPIES = "copies";
    private final Slot slot;
    private final RedisSessions sessions;
    private final OldCookies cookies;
    private volatile Manager manager;
    private String answered = "";

    private MoveReceiver(Slot slot, Object filter, Object repository) {
        this.slot = slot;
        sessions = new RedisSessions(repository, slot.code);
        cookies = new OldCookies(filter, sessions);
    }

    /** Returns null unless Spring Session's filter keeps the sessions in Redis. */
    static MoveReceiver behind(Object filter, Slot slot) {
        Object bean = new DirectFieldAccessor(filter).getPropertyValue("sessionRepository");
        Object repository = Optional.ofNullable(AopProxyUtils.getSingletonTarget(bean)).orElse(bean);
        return RedisSessions.supports(repository) ? new MoveReceiver(slot, filter, repository) : null;
    }

    /** Before the port opens. Tomcat's manager has no sessions here, but can read saved ones. */
    void start(Manager tomcats) throws IOException {
        manager = tomcats;
        deleteAbandonedCopies();
        slot.description.takeSessions();
        if (Files.exists(slot.savedForRedis())) {
            Tasks.every(Tasks.IDLE_LOOK, "move the saved sessions into Redis", this::followOrder);
        }
    }

    /** Sees each request before the app; returns true if it was a question of the giver, and has been answered. */
    boolean answers(Request request) throws IOException {
        String question = request.getCoyoteRequest().getHeader(MoveOrder.HEADER);
        boolean isMarked = question != null || request.getCoyoteRequest().getHeader(OtherJvm.HEADER) != null;
        MoveOrder order = isMarked ? MoveOrder.read(slot) : null;
        if (order != null) {
            String[] words = String.valueOf(question).split(" ");
            if (words.length == 2 && order.hasSecret(words[0])) {
                String answer = answerTo(Question.valueOf(words[1]), request);
                request.getResponse().setHeader(MoveOrder.HEADER, answer.replaceAll("[^ -~]", "?"));
                return true;
            }
            OtherJvm.receive(request, order.secret);
        }
        cookies.note(request);
        return false;
    }

    private String answerTo(Question question, Request request) throws IOException {
        try {
            switch (question) {
                case PING:
                    sessions.has(RedisSessions.newId(""));
                    slot.singletons.update();
                    return DONE;
                case FIND:
                    return cookies.hasSession(request) ? DONE : NO;
                case DELETE:
                    sessions.delete(RedisSessions.newId(new String(request.getStream().readAllBytes(), StandardCharsets.UTF_8)));
                    return DONE;
                default:
                    MovingSession session = MovingSession.read(request.getStream(), slot, classes());
                    sessions.roundTrip.require(session.attributes);
                    if (question == Question.SAVE) {
                        sessions.save(session);
                    }
                    return DONE;
            }
        } catch (Obstacle obstacle) {
            return obstacle.getMessage();
        } catch (RuntimeException failure) {
            return reasonOf(failure);
        }
    }

    /** The exception's message may quote a session's key. */
    private static String reasonOf(RuntimeException failure) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(failure);
        if (String.valueOf(cause.getMessage()).startsWith("OOM ")) {
            return REDIS_FAILS + "is full. Raise redis_memory_percent, and deploy again";
        }
        return REDIS_FAILS + "has failed with " + cause.getClass().getSimpleName() + ". Deploy again when it works";
    }

    private void followOrder() throws IOException {
        MoveOrder order = MoveOrder.read(slot);
        boolean isOwn = order != null && order.phase.equals("load") && order.giverId.equals(slot.ownId());
        if (!isOwn || order.attempt.equals(answered)) {
            return;
        }
        answered = order.attempt;
        try {
            order.answer(slot, moveSavedSessions(), 0, "");
        } catch (Obstacle obstacle) {
            order.answer(slot, 0, 0, obstacle.getMessage());
        } catch (RuntimeException failure) {
            order.answer(slot, 0, 0, reasonOf(failure));
        }
    }

    /** All or none, because the kit returns to the saved sessions after a failure. Returns their number. */
    private int moveSavedSessions() throws IOException {
        List<MovingSession> saved = new ArrayList<>();
        for (StandardSession each : SavedSessions.read(slot.savedForRedis(), manager, slot)) {
            MovingSession session = MovingSession.of(each);
            sessions.roundTrip.require(session.attributes);
            if (!session.hasExpired() && OldCookies.canFind(session.oldId)) {
                saved.add(session);
            }
        }
        List<String> lines = new ArrayList<>(List.of(slot.ownId()));
        saved.forEach(session -> lines.add(RedisSessions.newId(session.oldId)));
        Files.write(copies(), lines, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.SYNC);
        try {
            saved.forEach(sessions::save);
        } catch (RuntimeException failure) {
            Tasks.attempt("delete the copies in Redis", this::deleteCopies);
            throw failure;
        }
        return saved.size();
    }

    /** The sessions of a failed move have gone on in memory. Their copies would undo a logout there. */
    private void deleteAbandonedCopies() throws IOException {
        if (Files.exists(copies()) && !Files.readString(copies()).startsWith(slot.ownId() + "\n")) {
            deleteCopies();
        }
    }

    private void deleteCopies() throws IOException {
        Files.readAllLines(copies()).stream().skip(1).forEach(sessions::delete);
        Files.delete(copies());
    }

    private Path copies() {
        return slot.sharedFolder().resolve(COPIES);
    }

    private ClassLoader classes() {
        return manager.getContext().getLoader().getClassLoader();
    }
}
