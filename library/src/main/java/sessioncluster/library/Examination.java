package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Path;

/** Reports on the threads while the host suspects that the JVM hangs. That the report changes shows that it runs. */
final class Examination {

    private static final String TASK = "look at the threads";

    // An app may hold requests back until its start-up tasks have ended.
    volatile boolean isReady;

    private Threads threads;
    private long looks;

    void start(Path question, Path answer) {
        Tasks.attempt(TASK, () -> Report.replace(answer, "looks 0\n"));
        Tasks.everySecond(TASK, () -> answer(question, answer));
    }

    private void answer(Path question, Path answer) throws IOException {
        if (!question.toFile().exists()) {
            threads = null;
            return;
        }
        StringBuilder lines = new StringBuilder("looks " + ++looks + "\n");
        if (isReady) {
            // A small runtime may lack the module java.management.
            Tasks.attempt(TASK, () -> {
                threads = threads == null ? new Threads() : threads;
                lines.append(threads.look());
            });
        }
        Report.replace(answer, lines.toString());
    }
}
