package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Path;

/**
 * Writes a report on the JVM's threads every second while the file `question` exists. The kit creates that file when it
 * suspects that the JVM hangs. The counter `looks` grows with each report, and so shows that the JVM still runs.
 */
final class Examination {

    private static final String TASK = "look at the threads";

    // Whether the app has started. Threads aren't analysed earlier, because start-up tasks may block requests.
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
            // The analysis fails on a Java runtime without the module java.management. The counter is still written.
            Tasks.attempt(TASK, () -> {
                threads = threads == null ? new Threads() : threads;
                lines.append(threads.look());
            });
        }
        Report.replace(answer, lines.toString());
    }
}
