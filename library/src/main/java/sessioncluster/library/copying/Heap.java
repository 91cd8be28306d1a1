package sessioncluster.library.copying;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Checks the free heap before the library copies sessions, because running out of heap would fail requests. */
public final class Heap {

    // How long to wait before forcing another garbage collection, if the last collection freed too little.
    private static final Duration GC_BACKOFF = Duration.ofSeconds(10);
    // The serial collector, which a small host uses, shrinks the heap in steps of 0, 10, 40 and 100 %.
    private static final int COLLECTIONS_TO_SHRINK = 4;

    private final LongSupplier freeBytes;
    private long nextCollection = System.nanoTime();

    public Heap(LongSupplier freeBytes) {
        this.freeBytes = freeBytes;
    }

    public static long free() {
        Runtime jvm = Runtime.getRuntime();
        return jvm.maxMemory() - jvm.totalMemory() + jvm.freeMemory();
    }

    /** Returns the unused part of a large heap to the host. A JVM does that only in a full collection. */
    public static void shrink() {
        Runtime jvm = Runtime.getRuntime();
        for (int round = 0; round < COLLECTIONS_TO_SHRINK && jvm.totalMemory() > jvm.maxMemory() / 3; round++) {
            System.gc();
        }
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
