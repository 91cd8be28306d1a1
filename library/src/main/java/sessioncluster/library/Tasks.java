package sessioncluster.library;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Runs the library's work so that its failures reach the log, and never the app. */
final class Tasks {

    interface Task {
        void run() throws Exception;
    }

    // Between looks for an order of the kit. Most of what the library costs an idle app is waking up.
    static final Duration IDLE_LOOK = Duration.ofMillis(250);

    private static final Set<String> SAID = ConcurrentHashMap.newKeySet();

    private Tasks() {
    }

    /** Returns whether the task has worked. A LinkageError means an unknown version of Spring or Tomcat. */
    static boolean attempt(String what, Task task) {
        try {
            task.run();
            return true;
        } catch (Exception | LinkageError | StackOverflowError failure) {
            if (SAID.add(what)) {
                say("cannot " + what + ": " + SessionFolder.withoutIds(failure.toString()));
            }
            return false;
        }
    }

    /** For work on a test session, whose failure is nothing that an operator must act on. */
    static boolean attemptSilently(Task task) {
        try {
            task.run();
            return true;
        } catch (Exception | LinkageError | StackOverflowError failure) {
            return false;
        }
    }

    static void everySecond(String what, Task task) {
        every(Duration.ofSeconds(1), what, task);
    }

    /** Each task has its own thread, because the app's code may block one. */
    static void every(Duration pause, String what, Task task) {
        Executors.newSingleThreadScheduledExecutor(work -> {
            Thread thread = new Thread(work, "session-cluster: " + what);
            thread.setDaemon(true);
            // With the loader of Tomcat's context, Tomcat would report the thread as a leak.
            thread.setContextClassLoader(Tasks.class.getClassLoader());
            return thread;
        }).scheduleWithFixedDelay(() -> attempt(what, task), pause.toMillis(), pause.toMillis(), TimeUnit.MILLISECONDS);
    }

    static void sayOnce(String message) {
        if (SAID.add(message)) {
            say(message);
        }
    }

    /** Not through the app's logging, which may be off, or already closed when the sessions are saved. */
    static void say(String message) {
        System.err.println("session-cluster: " + message);
    }
}
