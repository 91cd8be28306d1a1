package sessioncluster.library;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Keeps the library's copies from exhausting the heap, which would end the JVM. */
final class Heap {

    // After a collection that has not helped.
    private static final Duration REST = Duration.ofSeconds(10);

    private final LongSupplier freeBytes;
    private long nextCollection = System.nanoTime();

    Heap(LongSupplier freeBytes) {
        this.freeBytes = freeBytes;
    }

    static long free() {
        Runtime jvm = Runtime.getRuntime();
        return jvm.maxMemory() - jvm.totalMemory() + jvm.freeMemory();
    }

    /** For objects that stay: the app keeps a fifth of the heap to work with. */
    void requireBesidesReserve(long bytes) throws Obstacle {
        require(bytes + Runtime.getRuntime().maxMemory() / 5);
    }

    void require(long bytes) throws Obstacle {
        if (freeBytes.getAsLong() < bytes && !hasRoomWithoutGarbage(bytes)) {
            throw Obstacle.fullHeap();
        }
    }

    private synchronized boolean hasRoomWithoutGarbage(long bytes) {
        if (freeBytes.getAsLong() < bytes && System.nanoTime() - nextCollection >= 0) {
            System.gc();
            if (freeBytes.getAsLong() < bytes) {
                nextCollection = System.nanoTime() + REST.toNanos();
            }
        }
        return freeBytes.getAsLong() >= bytes;
    }
}
