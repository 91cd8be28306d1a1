package sessioncluster.library;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDirFactory;
import org.springframework.util.FileSystemUtils;

/**
 * The folder behind each {@code @TempDir}. The library's threads run until the JVM ends, so they may write to it
 * after a test. It is renamed before it is deleted, so that no new file appears in between.
 */
final class TestFolder implements TempDirFactory {

    private Path folder;

    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext extension) throws IOException {
        folder = Files.createTempDirectory("library-test");
        return folder;
    }

    @Override
    public void close() throws IOException {
        FileSystemUtils.deleteRecursively(Files.move(folder, Path.of(folder + ".ended")));
    }
}
