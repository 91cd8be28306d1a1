package sessioncluster.library.memory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Supplier;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Inspects this JVM's sessions on demand (see Inspection). The kit requests an inspection by writing a file, which this
 * class polls. Whenever that file has new content, this class runs one inspection and writes the result to another
 * file.
 */
public final class InspectionPoller {

    private final TomcatSessions tomcat;
    private final Supplier<String> otherLines;
    private final Path questionFile;
    private final Path answerFile;
    private String answered;

    /** `otherLines` describes what a restart would lose outside the sessions. */
    public InspectionPoller(TomcatSessions tomcat, Supplier<String> otherLines, Path folder) {
        this.tomcat = tomcat;
        this.otherLines = otherLines;
        questionFile = Path.of(folder + ".inspect");
        answerFile = folder.resolve("inspection");
    }

    /** `alsoPoll` runs in the same thread, because a second polling thread would double the wake-ups in an idle app. */
    public void start(Runnable alsoPoll) throws IOException {
        // Ignore an inspection request that already exists at startup, because it was meant for the previous JVM.
        answered = TextFiles.read(questionFile);
        Tasks.every(Tasks.IDLE_POLL_INTERVAL, "inspect the sessions", () -> {
            alsoPoll.run();
            answer();
        });
    }

    private void answer() throws IOException {
        String question = TextFiles.read(questionFile);
        if (!question.isEmpty() && !question.equals(answered)) {
            answered = question;
            String result = new Inspection(tomcat, question.endsWith(" redis")).run();
            TextFiles.replace(answerFile, question + "\n" + otherLines.get() + result);
        }
    }
}
