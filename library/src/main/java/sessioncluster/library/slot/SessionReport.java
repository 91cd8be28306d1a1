package sessioncluster.library.slot;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import sessioncluster.library.support.Tasks;
import sessioncluster.library.support.TextFiles;

/**
 * Writes the file from which the kit reads the session counts. The file has lines of "key value". If the library can't
 * count the sessions, it has only "hidden REASON", and "empty 1" or "empty 0" for whether this JVM is known to have no
 * visitor's session in its memory. The lines for a handover follow if the app can still use Tomcat's sessions.
 */
public final class SessionReport {

    /** A place for sessions that the library can't count. It is in use while it has a `reason`. */
    private static final class HiddenStore {
        final Supplier<Optional<String>> reason;
        final BooleanSupplier hasNoneInMemory;

        HiddenStore(Supplier<Optional<String>> reason, BooleanSupplier hasNoneInMemory) {
            this.reason = reason;
            this.hasNoneInMemory = hasNoneInMemory;
        }
    }

    private static final String WRITE = "write the report";

    private final Optional<Path> file;
    private final List<HiddenStore> stores = new CopyOnWriteArrayList<>();
    private Supplier<Optional<String>> counts = Optional::empty;
    private volatile boolean isTomcatUnused;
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
        hide(reason, () -> false);
    }

    public void hide(String reason, BooleanSupplier hasNoneInMemory) {
        isTomcatUnused = true;
        hideWhile(() -> Optional.of(reason), hasNoneInMemory);
    }

    public synchronized void hideWhile(Supplier<Optional<String>> reason, BooleanSupplier hasNoneInMemory) {
        stores.add(new HiddenStore(reason, hasNoneInMemory));
        keepWriting();
    }

    /** Returns why the library can't count the app's sessions, or empty if it can. */
    public Optional<String> hidden() {
        return stores.stream().flatMap(store -> store.reason.get().stream()).findFirst();
    }

    private boolean hasNoneInMemory() {
        boolean[] hasNone = {false};
        Tasks.attempt("look for sessions in memory", () -> hasNone[0] =
                stores.stream().allMatch(store -> store.reason.get().isEmpty() || store.hasNoneInMemory.getAsBoolean()));
        return hasNone[0];
    }

    /** An app with a cookie of its own may use Tomcat's sessions too, so its new JVM must be able to take them over. */
    private String handoverLines() {
        String lines = isTomcatUnused ? "" : counts.get().orElse("");
        return lines.lines().filter(line -> line.matches("(visitors|handover) .*")).map(line -> line + "\n").collect(joining());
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
        Optional<String> text = reason.map(why -> "hidden " + why + "\nempty " + (hasNoneInMemory() ? 1 : 0) + "\n" + handoverLines())
                .or(counts);
        if (text.isPresent()) {
            TextFiles.replace(file.get(), text.get());
        }
    }
}
