package sessioncluster.library.redis;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.springframework.core.serializer.Serializer;

/** Computes 64-bit checksums, each made of two different hardware-accelerated CRCs. */
final class Checksums {

    private Checksums() {
    }

    static long of(byte[] bytes) {
        return of(bytes, (value, stream) -> stream.write(value));
    }

    /** Returns the checksum of the serialized value, without keeping the bytes in memory. */
    static <T> long of(T value, Serializer<T> serializer) {
        CRC32 high = new CRC32();
        CRC32C low = new CRC32C();
        try {
            serializer.serialize(value, new CheckedOutputStream(new CheckedOutputStream(OutputStream.nullOutputStream(), low), high));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
        return high.getValue() << Integer.SIZE | low.getValue();
    }
}
