package sessioncluster.library.swap;

import java.io.IOException;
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
import org.apache.catalina.connector.Request;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.CopyContext;
import sessioncluster.library.copying.Heap;
import sessioncluster.library.copying.Obstacle;
import sessioncluster.library.copying.SessionInput;
import sessioncluster.library.memory.Inspection;
import sessioncluster.library.memory.SavedSessions;
import sessioncluster.library.memory.TomcatSessions;
import sessioncluster.library.redis.IdPrefixes;
import sessioncluster.library.requests.Forwarding;
import sessioncluster.library.slot.Hook;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Moves sessions into or out of Redis, in a JVM that uses Spring Session.
 *
 * <p>During a move, this JVM uses Redis, and the other slot keeps its sessions in memory. The other slot saves and
 * fetches Redis sessions by sending HTTP control requests to this class.
 *
 * <p>The kit may instead switch to Redis by restarting a slot. The previous JVM then saves its sessions on disk, and
 * this class copies them into Redis.
 */
public final class MoveReceiver {

    // The name of the file that lists the sessions copied from disk into Redis, so that the copies can be deleted if
    // the move fails. The first line is the ID of the slot that made the copies, and each further line is a session ID.
    private static final String COPIES = "copies";
    public final ForwardingGate gate = new ForwardingGate();
    private final Slot slot;
    private final RedisTransfers sessions;
    private final OldCookies cookies;
    private final Fence fence = new Fence();
    private volatile TomcatSessions tomcat;
    private volatile RedisExport export;
    private String answered = "";

    public MoveReceiver(Slot slot, CopyContext copying, Object filter, Object repository) {
        this.slot = slot;
        sessions = new RedisTransfers(repository, copying);
        cookies = new OldCookies(filter, sessions);
    }

    /**
     * Prepares the receiver before the app's HTTP port opens. Tomcat's session manager is only needed to convert
     * sessions between the formats of Tomcat and Redis.
     */
    public void start(TomcatSessions tomcatSessions, IdPrefixes prefixes) throws IOException {
        tomcat = tomcatSessions;
        export = new RedisExport(slot, sessions, tomcat, prefixes);
        export.start();
        deleteAbandonedCopies();
        if (slot.description.works(Hook.MOVE) && slot.description.works(Hook.REPOSITORY)) {
            slot.description.addFlag("takes");
        }
        if (sessions.roundTrip.usesJava) {
            slot.description.addFlag("javaserializer");
        }
        if (Files.exists(slot.savedForRedis())) {
            Tasks.every(Tasks.IDLE_POLL_INTERVAL, "move the saved sessions into Redis", this::followOrder);
        }
    }

    /** Intercepts each request before the app. Returns true if the request is handled and must not reach the app. */
    public boolean answers(Request request) throws IOException {
        if (export != null && export.isRestoring()) {
            request.getResponse().setStatus(HttpURLConnection.HTTP_UNAVAILABLE);
            return true;
        }
        String question = request.getCoyoteRequest().getHeader(MoveOrder.HEADER);
        boolean isMarked = question != null || request.getCoyoteRequest().getHeader(Forwarding.HEADER) != null;
        MoveOrder order = isMarked ? MoveOrder.read(slot) : null;
        if (order != null) {
            String[] words = String.valueOf(question).split(" ");
            if (words.length == 2 && Forwarding.isSecret(words[0], order.secret)) {
                // Refuse control requests until this JVM has passed the kit's health checks. A successful reply could
                // make the other slot forward visitors to a broken app. Requests in the phase `try` are allowed,
                // because that phase moves only the kit's test sessions.
                boolean mustWait = !order.phase.equals("try") && slot.isUnchecked();
                Answer answer = mustWait ? Answer.UNANSWERED : answerTo(Question.valueOf(words[1]), order, request);
                request.getResponse().setHeader(MoveOrder.HEADER, answer.text.replaceAll("[^ -~]", "?"));
                request.getResponse().setHeader(Answer.KIND_HEADER, answer.kind.name());
                request.getResponse().setContentLength(answer.body.length);
                request.getResponse().getCoyoteResponse().doWrite(ByteBuffer.wrap(answer.body));
                return true;
            }
            Forwarding.receive(request, order.secret);
        }
        cookies.note(request);
        return false;
    }

    private Answer answerTo(Question question, MoveOrder order, Request request) throws IOException {
        try {
            switch (question) {
                case PING:
                    sessions.has("ping");
                    tomcat.copying.singletons.update();
                    return Answer.DONE;
                case FIND:
                    Answer found = cookies.hasSession(request) ? Answer.DONE : Answer.NO;
                    return gate.admit() ? found : Answer.UNANSWERED;
                case DELETE:
                    String id = idIn(request);
                    return changeRedis(request, () -> sessions.remove(id));
                case EXPORT:
                    return exportOf(idIn(request));
                case RELEASE:
                    return release(idIn(request), request);
                default:
                    MovingSession session = MovingSession.read(request.getStream(), tomcat);
                    requireFit(session, order);
                    return question == Question.SAVE ? changeRedis(request, () -> sessions.save(session)) : Answer.DONE;
            }
        } catch (Obstacle obstacle) {
            return Answer.obstacle(obstacle);
        } catch (RuntimeException failure) {
            return Answer.redisFailure(failure);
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
                TextFiles.replace(slot.runtimeFolder().orElseThrow().resolve("unfit"), order.attempt + "\n" + Answer.obstacle(fault).asLines("unfit"));
            }
            throw fault;
        }
    }

    private static String idIn(Request question) throws IOException {
        return new String(question.getStream().readAllBytes(), StandardCharsets.UTF_8);
    }

    private Answer exportOf(String id) throws IOException {
        byte[] packed = export.pack(id);
        return packed == null ? Answer.NO : new Answer(Answer.Kind.DONE, Answer.DONE.text, packed);
    }

    private Answer release(String id, Request request) {
        AtomicBoolean hasExisted = new AtomicBoolean();
        Answer answer = changeRedis(request, () -> hasExisted.set(sessions.remove(id)));
        // Remove the session from Spring Security's SessionRegistry. The session now belongs to the other slot, so a
        // later logout wouldn't remove the entry in this JVM. The stale entry would count towards maximumSessions, and
        // could block the user's next login.
        tomcat.logins.forget(id);
        return answer.isDone() && !hasExisted.get() ? Answer.NO : answer;
    }

    private Answer changeRedis(Request request, Runnable change) {
        long token = Long.parseLong(request.getHeader(Fence.HEADER));
        return fence.runInOrder(token, change) ? Answer.DONE : Answer.UNANSWERED;
    }

    private void followOrder() throws IOException {
        MoveOrder order = MoveOrder.readOwn(slot);
        if (order == null || !List.of("load", "salvage", "test").contains(order.phase) || order.attempt.equals(answered)) {
            return;
        }
        answered = order.attempt;
        try {
            if (order.phase.equals("test")) {
                testSavedSessions(order);
                order.answer(0, 0, Answer.DONE);
            } else {
                int moved = moveSavedSessions(order);
                // All sessions were in the heap at once. On a small host, Redis needs that memory from now on.
                Heap.shrink();
                order.answer(moved, 0, Answer.DONE);
            }
        } catch (Obstacle obstacle) {
            order.answer(0, 0, Answer.obstacle(obstacle));
        } catch (RuntimeException failure) {
            order.answer(0, 0, Answer.redisFailure(failure));
        }
    }

    private void testSavedSessions(MoveOrder order) throws IOException {
        List<StandardSession> real = SavedSessions.read(slot.savedForRedis(), tomcat, (test, skipped, travel) -> { });
        for (StandardSession each : real.subList(0, Math.min(real.size(), Inspection.SAMPLE))) {
            fitForRedis(each, order);
        }
    }

    private MovingSession fitForRedis(StandardSession saved, MoveOrder order) throws IOException {
        MovingSession session = MovingSession.of(saved);
        requireFit(session, order);
        return session;
    }

    /**
     * Moves the sessions that the previous JVM saved on disk into Redis. Returns the number of sessions moved, not
     * counting the kit's test sessions. A session that can't move fails the phase `load`, and is left out in `salvage`.
     */
    private int moveSavedSessions(MoveOrder order) throws IOException {
        List<MovingSession> saved = new ArrayList<>();
        List<MovingSession> tests = new ArrayList<>();
        SavedSessions.TestTaker testTaker = (test, skipped, travel) -> {
            SessionInput.requireRestored(skipped);
            MovingSession session = MovingSession.of(test);
            sessions.roundTrip.require(session.attributes);
            tests.add(session);
        };
        if (order.phase.equals("salvage")) {
            for (StandardSession each : SavedSessions.readIntact(slot.savedForRedis(), tomcat, testTaker)) {
                Tasks.attempt("move all saved sessions into Redis", () -> saved.add(fitForRedis(each, order)));
            }
        } else {
            for (StandardSession each : SavedSessions.read(slot.savedForRedis(), tomcat, testTaker)) {
                saved.add(fitForRedis(each, order));
            }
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
}
