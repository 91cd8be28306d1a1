package sessioncluster.library.support;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** Reads and writes the small files through which the kit and the JVMs talk to each other. */
public final class TextFiles {

    private TextFiles() {
    }

    /** Returns the file's stripped content, or "" if there is no such file. */
    public static String read(Path file) throws IOException {
        try {
            // The file is usually missing, and an exception at each poll would cost more than this check.
            return file.toFile().exists() ? Files.readString(file).strip() : "";
        } catch (NoSuchFileException withdrawn) {
            return "";
        }
    }

    /** Replaces a file atomically, so that a reader never sees partial content. */
    public static void replace(Path file, String text) throws IOException {
        Path next = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(next, text);
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
