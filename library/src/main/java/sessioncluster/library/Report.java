package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** The file that tells the kit about the sessions: lines of "key value", or the single line "hidden REASON". */
final class Report {

    private static final String WRITE = "write the report";

    private final Optional<Path> file;
    private final List<Supplier<Optional<String>>> reasons = new CopyOnWriteArrayList<>();
    private Supplier<Optional<String>> counts = Optional::empty;
    private boolean isRepeated;
    private boolean hasSaidHidden;

    Report(Optional<Path> file) {
        this.file = file;
    }

    /** While the lines are empty, the file stays as it is. */
    synchronized void show(Supplier<Optional<String>> lines) {
        counts = lines;
        keepWriting();
    }

    void hide(String reason) {
        hideWhile(() -> Optional.of(reason));
    }

    synchronized void hideWhile(Supplier<Optional<String>> reason) {
        reasons.add(reason);
        keepWriting();
    }

    /** Returns why the app's sessions are not those that the library counts. */
    Optional<String> hidden() {
        return reasons.stream().map(Supplier::get).flatMap(Optional::stream).findFirst();
    }

    /** A reader gets the old text or the new one, never a part. */
    static void replace(Path file, String text) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(next, text);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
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
            replace(file.get(), text.get());
        }
    }
}
