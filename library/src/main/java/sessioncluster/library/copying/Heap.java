package sessioncluster.library.copying;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Checks the free heap before the library copies sessions, because running out of heap would end the JVM. */
public final class Heap {

    // How long to wait before forcing another garbage collection, if the last collection freed too little.
    private static final Duration GC_BACKOFF = Duration.ofSeconds(10);

    private final LongSupplier freeBytes;
    private long nextCollection = System.nanoTime();

    public Heap(LongSupplier freeBytes) {
        this.freeBytes = freeBytes;
    }

    public static long free() {
        Runtime jvm = Runtime.getRuntime();
        return jvm.maxMemory() - jvm.totalMemory() + jvm.freeMemory();
    }

    /** Throws unless a fifth of the heap would still be free for the app after allocating `bytes`. */
    public void requireBesidesReserve(long bytes) throws Obstacle {
        require(bytes + Runtime.getRuntime().maxMemory() / 5);
    }

    public void require(long bytes) throws Obstacle {
        if (freeBytes.getAsLong() < bytes && !hasRoomAfterGc(bytes)) {
            throw Obstacle.fullHeap();
        }
    }

    private synchronized boolean hasRoomAfterGc(long bytes) {
        if (freeBytes.getAsLong() < bytes && System.nanoTime() - nextCollection >= 0) {
            System.gc();
            if (freeBytes.getAsLong() < bytes) {
                nextCollection = System.nanoTime() + GC_BACKOFF.toNanos();
            }
        }
        return freeBytes.getAsLong() >= bytes;
    }
}
