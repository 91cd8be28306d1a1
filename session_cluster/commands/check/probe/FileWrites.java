package sessioncluster.probe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;

/** Records with Java's flight recorder which files the app writes, in any folder. */
class FileWrites {

    private static final Recording RECORDING = new Recording();

    static List<String> record() {
        RECORDING.enable("jdk.FileWrite").withoutThreshold().withStackTrace();
        RECORDING.start();
        return List.of();
    }

    /** Stops the recording, and returns each written path with the line of app code that wrote to it. */
    static List<String> recorded() throws IOException {
        Path file = Files.createTempFile("probe", ".jfr");
        RECORDING.dump(file);
        RECORDING.close();
        return RecordingFile.readAllEvents(file).stream()
            .filter(event -> event.hasField("path") && event.getString("path") != null)
            .filter(event -> event.getStackTrace() != null)
            .map(event -> Probe.row(event.getString("path"), caller(event)))
            .distinct().toList();
    }

    private static String caller(RecordedEvent event) {
        return OwnCode.caller(event.getStackTrace().getFrames().stream().map(frame -> new StackTraceElement(
            frame.getMethod().getType().getName(), frame.getMethod().getName(), null, frame.getLineNumber())));
    }
}
