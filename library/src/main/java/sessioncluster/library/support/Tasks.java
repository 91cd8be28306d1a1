package sessioncluster.library.support;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Runs the library's tasks so that a failure is logged and never propagates to the app. */
public final class Tasks {

    public interface Task {
        void run() throws Exception;
    }

    // How often the library polls for the orders that the kit writes to files. A shorter interval would cost CPU time:
    // in an idle app, this polling is most of the library's work.
    public static final Duration IDLE_POLL_INTERVAL = Duration.ofMillis(250);

    private static final Set<String> ALREADY_LOGGED = ConcurrentHashMap.newKeySet();

    private Tasks() {
    }

    /**
     * Runs the task, and returns whether it succeeded. `what` completes the log message "cannot ...", and only the
     * first failure for each `what` is logged. LinkageError is caught because an unsupported version of Spring or
     * Tomcat may lack a class or method. OutOfMemoryError is caught because any request may fill the heap for a moment.
     */
    public static boolean attempt(String what, Task task) {
        try {
            task.run();
            return true;
        } catch (Exception | LinkageError | StackOverflowError | OutOfMemoryError failure) {
            logFirst(what, failure);
            return false;
        }
    }

    private static void logFirst(String what, Throwable failure) {
        try {
            if (ALREADY_LOGGED.add(what)) {
                say("cannot " + what + ": " + withoutIds(failure.toString()));
            }
        } catch (OutOfMemoryError noRoomForMessage) {
            // The caller must go on, for example to release a session's turn.
        }
    }

    /**
     * Like `attempt`, but logs nothing. Used for work on the sessions of the kit's test visitors, where a failure needs
     * no action from the operator.
     */
    public static boolean attemptSilently(Task task) {
        try {
            task.run();
            return true;
        } catch (Exception | LinkageError | StackOverflowError | OutOfMemoryError failure) {
            return false;
        }
    }

    public static void everySecond(String what, Task task) {
        every(Duration.ofSeconds(1), what, task);
    }

    /** Runs the task periodically. Each task has its own thread, because the app's code may block a task. */
    public static void every(Duration pause, String what, Task task) {
        long millis = pause.toMillis();
        Task round = () -> {
            Thread.sleep(millis);
            task.run();
        };
        // An executor needs memory between two rounds, and would drop the task after an OutOfMemoryError there.
        Thread thread = new Thread(() -> {
            while (true) {
                attempt(what, round);
            }
        }, "session-cluster: " + what);
        thread.setDaemon(true);
        // If the thread inherited the web app's class loader, Tomcat would report the thread as a leak.
        thread.setContextClassLoader(Tasks.class.getClassLoader());
        thread.start();
    }

    public static void logOnce(String message) {
        if (ALREADY_LOGGED.add(message)) {
            say(message);
        }
    }

    /** Prints to standard error. The app's logging may be off, or already shut down when the sessions are saved. */
    public static void say(String message) {
        System.err.println("session-cluster: " + message);
    }

    /**
     * Removes the names of session files from a log message. Each name encodes a session ID, with which a reader of the
     * log could hijack the session.
     */
    public static String withoutIds(String message) {
        return message.replaceAll("/[\\w-]{40,}", "/...");
    }
}
