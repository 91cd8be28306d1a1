package kit.faults;

import jakarta.servlet.http.HttpSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.springframework.context.annotation.Profile;
import org.springframework.web.bind.annotation.RestController;

/** Keeps notes on the server's disk. */
@RestController
@Profile("file")
class InFile extends Notes {

    private static final Path FOLDER = Path.of("notes");

    @Override
    Object read(HttpSession session) throws IOException {
        Path file = FOLDER.resolve(session.getId());
        return Files.exists(file) ? Files.readString(file) : null;
    }

    @Override
    void keep(HttpSession session, String text) throws IOException {
        Files.writeString(Files.createDirectories(FOLDER).resolve(session.getId()), text);
    }
}
