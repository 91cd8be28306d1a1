package sessioncluster.library.slot;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Writes the file from which the kit reads the session counts. The file has lines of "key value", or the single line
 * "hidden REASON" if the library can't count the sessions.
 */
public final class SessionReport {

    private static final String WRITE = "write the report";

    private final Optional<Path> file;
    private final List<Supplier<Optional<String>>> reasons = new CopyOnWriteArrayList<>();
    private Supplier<Optional<String>> counts = Optional::empty;
    private boolean isRepeated;
    private boolean hasSaidHidden;

    SessionReport(Optional<Path> file) {
        this.file = file;
    }

    /**
     * Sets the supplier of the lines with the session counts, and starts writing the file every second. Whenever the
     * supplier returns an empty Optional, the file keeps its previous content.
     */
    public synchronized void show(Supplier<Optional<String>> lines) {
        counts = lines;
        keepWriting();
    }

    public void hide(String reason) {
        hideWhile(() -> Optional.of(reason));
    }

    public synchronized void hideWhile(Supplier<Optional<String>> reason) {
        reasons.add(reason);
        keepWriting();
    }

    /** Returns why the library can't count the app's sessions, or empty if it can. */
    public Optional<String> hidden() {
        return reasons.stream().map(Supplier::get).flatMap(Optional::stream).findFirst();
    }

    private void keepWriting() {
        if (file.isEmpty()) {
            return;
        }
        Tasks.attempt(WRITE, this::write);
        if (!isRepeated) {
            isRepeated = true;
            Tasks.everySecond(WRITE, this::write);
        }
    }

    private synchronized void write() throws IOException {
        Optional<String> reason = hidden();
        if (reason.isPresent() && !hasSaidHidden) {
            hasSaidHidden = true;
            Tasks.say("the number of sessions is unknown, because " + reason.get());
        }
        Optional<String> text = reason.map(why -> "hidden " + why + "\n").or(counts);
        if (text.isPresent()) {
            TextFiles.replace(file.get(), text.get());
        }
    }
}
