package sessioncluster.library.slot;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Compares thread dumps to distinguish requests that are stuck inside the JVM from requests that are slow or wait for
 * another server.
 */
public final class HangAnalysis {

    private static final Pattern IN_REQUEST = Pattern.compile(
            "\\.(CoyoteAdapter\\.service|ServletInitialHandler\\.dispatchRequest|jetty\\.server\\.Server\\.handle"
                    + "|HttpServerOperations\\.onInboundNext)$");
    // Stack frames of requests that this JVM forwards to the app's other JVM on the same server. Threads with these
    // frames are ignored, because waiting for the other JVM doesn't show whether this JVM hangs.
    private static final Pattern FORWARDS = Pattern.compile("^sessioncluster\\.library\\.requests\\.(Forwarding|WebSocketTunnel)\\.");
    // Frames that wait for another server, a child process or a connection pool. The pattern omits the socket calls
    // `accept` and `select`, because idle web servers and event loops always wait in those calls.
    private static final Pattern WAITS_OUTSIDE = Pattern.compile(
            "^java\\.net\\.(Socket[.$].*(read|write|connect)|Socket(In|Out)putStream|InetAddress\\.get)"
                    + "|^sun\\.nio\\.ch\\.SocketChannelImpl\\.|^java\\.lang\\.Process\\w*\\.waitFor"
                    + "|\\.(getConnection|borrowObject|awaitOrCancel)$");
    // Frames that wait for a Future. They count as waiting for another server. The Future may belong to an asynchronous
    // client, such as the JDK's HttpClient, whose pending network call appears in no stack trace.
    private static final Pattern AWAITS_RESULT = Pattern.compile(
            "(Future|Promise)\\w*\\.(get|join|await\\w*|sync\\w*)$|\\.blockingGet$");
    // The frame of the thread with which Spring keeps a reactive app alive. That thread waits for the web server's
    // shutdown the whole time, so it must not count as waiting for another server.
    private static final Pattern AWAITS_SHUTDOWN = Pattern.compile("\\.NettyWebServer\\$");
    // Frames of network clients, of Tomcat's socket I/O, and of retry libraries. A request in such a frame is slow
    // rather than stuck. Apply this pattern only to request threads and to the lock owners that block them. An idle
    // background thread, such as a Kafka consumer, would always match and so hide every hang.
    private static final Pattern IN_CLIENT = Pattern.compile(
            "\\.(lettuce|redisson|mongodb|grpc|kafka)\\.|\\.NioEndpoint\\$NioSocketWrapper\\.|\\.retry\\.");
    // The CPU time between two dumps above which a thread counts as busy. Any busy thread counts as progress, because
    // the requests may be waiting for that thread's result.
    private static final long BUSY_NANOSECONDS = 50_000_000;

    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final Map<Pattern, Map<StackTraceElement, Boolean>> matches = new HashMap<>();
    private Map<Long, Long> processorTimes = Map.of();
    private List<ThreadInfo> requests = List.of();
    private int consecutiveStuckDumps;

    /** Takes a thread dump, and returns the report lines that library/README.md describes. Call this once a second. */
    public String look() {
        ThreadInfo[] all = Arrays.stream(threads.dumpAllThreads(false, false))
                .filter(thread -> !has(thread, FORWARDS)).toArray(ThreadInfo[]::new);
        boolean hasProgressed = hasProgressed(all);
        requests = Arrays.stream(all).filter(thread -> has(thread, IN_REQUEST)).collect(Collectors.toList());
        boolean waitsOutside = Arrays.stream(all).anyMatch(this::waitsOutside)
                || requestsAndLockOwners(all).stream().anyMatch(this::isAtWork);
        consecutiveStuckDumps = hasProgressed || waitsOutside || requests.isEmpty() ? 0 : consecutiveStuckDumps + 1;
        long timed = requests.stream().filter(thread -> thread.getThreadState() == Thread.State.TIMED_WAITING).count();
        return "deadlocked " + (isDeadlocked() ? 1 : 0) + "\nstuck " + consecutiveStuckDumps + "\ntimed " + timed + "\n";
    }

    private boolean hasProgressed(ThreadInfo[] all) {
        Map<Long, Long> before = processorTimes;
        Map<Long, Long> now = new HashMap<>();
        Arrays.stream(all).forEach(thread -> now.put(thread.getThreadId(), threads.getThreadCpuTime(thread.getThreadId())));
        now.remove(Thread.currentThread().getId());
        processorTimes = now;
        // The JVM counts how often each thread has begun to block or wait. A stuck request never leaves its current
        // wait, so a changed count means progress. A little CPU time is no sign of progress, because even a blocked
        // thread wakes up now and then.
        Map<Long, Long> waits = Arrays.stream(all).collect(Collectors.toMap(ThreadInfo::getThreadId, HangAnalysis::waits));
        return requests.stream().anyMatch(thread -> waits.getOrDefault(thread.getThreadId(), -1L) != waits(thread))
                || now.keySet().stream().anyMatch(id -> now.get(id) - before.getOrDefault(id, 0L) > BUSY_NANOSECONDS);
    }

    /**
     * Returns whether most requests wait for a lock that a deadlocked thread owns. If so, the kit restarts the JVM. A
     * deadlock among unrelated threads doesn't justify a restart, because the requests may only be waiting for a server
     * that is down.
     */
    private boolean isDeadlocked() {
        long[] found = threads.findDeadlockedThreads();
        return found != null && requests.size() < 2 * requests.stream()
                .filter(thread -> Arrays.stream(found).anyMatch(id -> id == thread.getLockOwnerId())).count();
    }

    private static long waits(ThreadInfo thread) {
        return thread.getBlockedCount() + thread.getWaitedCount();
    }

    /**
     * Returns whether the thread waits for something outside the JVM. This check is applied to all threads, because a
     * request may be waiting on a latch or a queue for any background thread's result. A thread dump doesn't show which
     * thread the request depends on.
     */
    private boolean waitsOutside(ThreadInfo thread) {
        return has(thread, WAITS_OUTSIDE) || has(thread, AWAITS_RESULT) && !has(thread, AWAITS_SHUTDOWN);
    }

    private Collection<ThreadInfo> requestsAndLockOwners(ThreadInfo[] all) {
        Map<Long, ThreadInfo> byId = Arrays.stream(all).collect(Collectors.toMap(ThreadInfo::getThreadId, thread -> thread));
        Map<Long, ThreadInfo> found = new HashMap<>();
        for (ThreadInfo request : requests) {
            ThreadInfo next = request;
            while (next != null && found.putIfAbsent(next.getThreadId(), next) == null) {
                next = byId.get(next.getLockOwnerId());
            }
        }
        return found.values();
    }

    /** Returns whether the thread is computing, in a system call, or in a network client. */
    private boolean isAtWork(ThreadInfo thread) {
        return thread.getThreadState() == Thread.State.RUNNABLE || has(thread, IN_CLIENT);
    }

    /**
     * Returns whether one of the thread's frames matches the pattern. Matches are cached, because hundreds of threads
     * have the same frames, and the JVM may be overloaded.
     */
    private boolean has(ThreadInfo thread, Pattern pattern) {
        Map<StackTraceElement, Boolean> known = matches.computeIfAbsent(pattern, any -> new HashMap<>());
        return Arrays.stream(thread.getStackTrace()).anyMatch(frame -> known.computeIfAbsent(
                frame, any -> pattern.matcher(frame.getClassName() + "." + frame.getMethodName()).find()));
    }
}
