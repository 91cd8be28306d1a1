package sessioncluster.library.slot;

import java.io.IOException;
import java.nio.file.Path;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Reports on the JVM's threads when the kit suspects that the JVM hangs. The kit requests reports by creating the file
 * `question`. While that file exists, this class writes a report to the file `answer` every second. Each report begins
 * with the line `looks N`, where N counts the reports. A growing counter shows the kit that the JVM isn't completely
 * frozen.
 */
public final class ThreadReport {

    private static final String TASK = "look at the threads";

    // Whether the app has finished starting. Until then, a report contains only the counter. Requests may have to wait
    // for the app's start-up tasks, and the thread analysis could mistake that wait for a hang.
    public volatile boolean isReady;

    private HangAnalysis threads;
    private long looks;

    public void start(Path question, Path answer) {
        Tasks.attempt(TASK, () -> TextFiles.replace(answer, "looks 0\n"));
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
                threads = threads == null ? new HangAnalysis() : threads;
                lines.append(threads.look());
            });
        }
        TextFiles.replace(answer, lines.toString());
    }
}
