package sessioncluster.library;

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

/** Tells requests that are stuck inside the JVM from those that are slow, or wait for another server. */
final class Threads {

    private static final Pattern IN_REQUEST = Pattern.compile(
            "\\.(CoyoteAdapter\\.service|ServletInitialHandler\\.dispatchRequest|jetty\\.server\\.Server\\.handle"
                    + "|HttpServerOperations\\.onInboundNext)$");
    // A forwarded request waits for the other JVM, so it says nothing about this one.
    private static final Pattern FORWARDS = Pattern.compile("^sessioncluster\\.library\\.(Forwarding|WebSocketTunnel)\\.");
    // Idle web servers and event loops wait elsewhere: in accept and select.
    private static final Pattern WAITS_OUTSIDE = Pattern.compile(
            "^java\\.net\\.(Socket[.$].*(read|write|connect)|Socket(In|Out)putStream|InetAddress\\.get)"
                    + "|^sun\\.nio\\.ch\\.SocketChannelImpl\\.|^java\\.lang\\.Process\\w*\\.waitFor"
                    + "|\\.(getConnection|borrowObject|awaitOrCancel)$");
    // The threads of asynchronous clients, such as the JDK's HttpClient, don't show what their callers wait for.
    private static final Pattern AWAITS_RESULT = Pattern.compile(
            "(Future|Promise)\\w*\\.(get|join|await\\w*|sync\\w*)$|\\.blockingGet$");
    // Spring keeps a reactive app alive with a thread that awaits the end of its web server.
    private static final Pattern AWAITS_SHUTDOWN = Pattern.compile("\\.NettyWebServer\\$");
    // Idle threads have these frames too, so they count only in requests, and in threads that hold one up.
    private static final Pattern IN_CLIENT = Pattern.compile(
            "\\.(lettuce|redisson|mongodb|grpc|kafka)\\.|\\.NioEndpoint\\$NioSocketWrapper\\.|\\.retry\\.");
    // A thread that has run for longer since the last look may be doing what the requests wait for.
    private static final long BUSY_NANOSECONDS = 50_000_000;

    private final ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    private final Map<Pattern, Map<StackTraceElement, Boolean>> matches = new HashMap<>();
    private Map<Long, Long> processorTimes = Map.of();
    private List<ThreadInfo> requests = List.of();
    private int stuckLooks;

    /** Returns the lines that README.md describes. Call it once a second. */
    String look() {
        ThreadInfo[] all = Arrays.stream(threads.dumpAllThreads(false, false))
                .filter(thread -> !has(thread, FORWARDS)).toArray(ThreadInfo[]::new);
        boolean hasMoved = hasMoved(all);
        requests = Arrays.stream(all).filter(thread -> has(thread, IN_REQUEST)).collect(Collectors.toList());
        boolean waitsOutside = Arrays.stream(all).anyMatch(this::waitsOutside)
                || requestsAndLockOwners(all).stream().anyMatch(this::isAtWork);
        stuckLooks = hasMoved || waitsOutside || requests.isEmpty() ? 0 : stuckLooks + 1;
        long timed = requests.stream().filter(thread -> thread.getThreadState() == Thread.State.TIMED_WAITING).count();
        return "deadlocked " + (isDeadlocked() ? 1 : 0) + "\nstuck " + stuckLooks + "\ntimed " + timed + "\n";
    }

    private boolean hasMoved(ThreadInfo[] all) {
        Map<Long, Long> before = processorTimes;
        Map<Long, Long> now = new HashMap<>();
        Arrays.stream(all).forEach(thread -> now.put(thread.getThreadId(), threads.getThreadCpuTime(thread.getThreadId())));
        now.remove(Thread.currentThread().getId());
        processorTimes = now;
        // A thread that waits for a monitor wakes up by itself now and then, so its time says nothing.
        Map<Long, Long> waits = Arrays.stream(all).collect(Collectors.toMap(ThreadInfo::getThreadId, Threads::waits));
        return requests.stream().anyMatch(thread -> waits.getOrDefault(thread.getThreadId(), -1L) != waits(thread))
                || now.keySet().stream().anyMatch(id -> now.get(id) - before.getOrDefault(id, 0L) > BUSY_NANOSECONDS);
    }

    /** Only if it holds up most requests: an old deadlock must not turn an outage into a restart. */
    private boolean isDeadlocked() {
        long[] found = threads.findDeadlockedThreads();
        return found != null && requests.size() < 2 * requests.stream()
                .filter(thread -> Arrays.stream(found).anyMatch(id -> id == thread.getLockOwnerId())).count();
    }

    private static long waits(ThreadInfo thread) {
        return thread.getBlockedCount() + thread.getWaitedCount();
    }

    /** Any thread counts, because a latch or a queue doesn't tell which job a request waits for. */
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

    /** A runnable thread computes, or is in a system call. */
    private boolean isAtWork(ThreadInfo thread) {
        return thread.getThreadState() == Thread.State.RUNNABLE || has(thread, IN_CLIENT);
    }

    /** Hundreds of threads have the same frames, and the JVM may be overloaded. */
    private boolean has(ThreadInfo thread, Pattern pattern) {
        Map<StackTraceElement, Boolean> known = matches.computeIfAbsent(pattern, any -> new HashMap<>());
        return Arrays.stream(thread.getStackTrace()).anyMatch(frame -> known.computeIfAbsent(
                frame, any -> pattern.matcher(frame.getClassName() + "." + frame.getMethodName()).find()));
    }
}
