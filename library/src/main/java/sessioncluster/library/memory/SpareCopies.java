package sessioncluster.library.memory;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.apache.catalina.session.StandardSession;
import sessioncluster.library.copying.Heap;

/**
 * A separate copy of each saved session, at the end of SESSIONS.ser. An object stream can't be read past an object that
 * fails to load, so without these copies, one such session would end all later ones.
 *
 * <p>Each copy is its length and its bytes. The file then ends with the position of the first copy, and MARK.
 */
final class SpareCopies {

    interface Serializer {
        byte[] bytesOf(StandardSession session) throws IOException;
    }

    private static final long MARK = 0x5350415245303031L;
    private static final int FOOTER_BYTES = 2 * Long.BYTES;
    // Visitors wait for the restart meanwhile.
    private static final Duration TIME_LIMIT = Duration.ofSeconds(2);
    // The estimated heap per byte of a copy. Small objects need several times their serialized size.
    private static final int HEAP_PER_BYTE = 8;

    private SpareCopies() {
    }

    /**
     * Appends copies in the order of `sessions`, while time and room last. An object that sessions share is in each of
     * their copies, so the copies may be far larger than the sessions.
     */
    static void append(Path file, List<StandardSession> sessions, Serializer serializer) throws IOException {
        long start = Files.size(file);
        long deadline = System.nanoTime() + TIME_LIMIT.toNanos();
        long room = Math.min(Runtime.getRuntime().maxMemory(), file.toFile().getUsableSpace() / 2);
        try (DataOutputStream end = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file, StandardOpenOption.APPEND)))) {
            for (StandardSession session : sessions) {
                byte[] copy = serializer.bytesOf(session);
                room -= copy.length;
                if (room < 0 || System.nanoTime() - deadline > 0) {
                    break;
                }
                end.writeInt(copy.length);
                end.write(copy);
            }
            end.writeLong(start);
            end.writeLong(MARK);
        }
    }

    /** Passes the file's copies to `taker`, except for the first `skipped` ones. Throws when the heap gets short. */
    static void read(RandomAccessFile file, long skipped, Heap heap, Consumer<byte[]> taker) throws IOException {
        long end = file.length() - FOOTER_BYTES;
        if (end < 0) {
            return;
        }
        file.seek(end);
        long position = file.readLong();
        if (file.readLong() != MARK) {
            return;
        }
        for (long number = 0; position < end; number++) {
            file.seek(position);
            int length = file.readInt();
            position += Integer.BYTES + length;
            if (number >= skipped) {
                heap.requireBesidesReserve((long) length * HEAP_PER_BYTE);
                byte[] copy = new byte[length];
                file.readFully(copy);
                taker.accept(copy);
            }
        }
    }
}
