package sessioncluster.loader;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.List;

/** Notices that the JVM has run out of memory, even if the app has caught the error, and tests whether it has recovered. */
final class MemoryGauge {

    // The JVM thrashes if it spends most of its time on garbage collection in this many looks in a row.
    private static final int THRASHING_LOOKS = 10;
    // A JVM has room if a twentieth of its heap is free. That much is enough in a large heap.
    private static final long ROOM_BYTES = Math.min(Runtime.getRuntime().maxMemory() / 20, 128L << 20);
    private static final int CHUNK_BYTES = 32 << 10;
    private static final long METASPACE_ROOM_BYTES = 256 << 10;

    private final List<MemoryPoolMXBean> classPools = new ArrayList<>();
    private List<GarbageCollectorMXBean> collectors;
    // The JVM clears all soft references before it throws an OutOfMemoryError for the heap or the metaspace.
    private SoftReference<Object> canary = new SoftReference<>(new Object());
    private long lastLook = System.nanoTime();
    private long lastCollectionMillis;
    private int busyLooks;

    /** Returns whether the JVM has run out of memory, or has begun to thrash, since `hasRoom` was last true. */
    boolean hasRunShort() {
        if (canary.get() == null) {
            return true;
        }
        long now = System.nanoTime();
        long millis = collectionMillis();
        busyLooks = 2 * (millis - lastCollectionMillis) > (now - lastLook) / 1_000_000 ? busyLooks + 1 : 0;
        lastLook = now;
        lastCollectionMillis = millis;
        return busyLooks >= THRASHING_LOOKS;
    }

    boolean hasRoom() {
        try {
            if (!canAllocate() || isMetaspaceFull()) {
                return false;
            }
            canary = new SoftReference<>(new Object());
            busyLooks = 0;
            return true;
        } catch (OutOfMemoryError stillShort) {
            return false;
        }
    }

    /**
     * Only an allocation tells garbage from live objects with every collector. The chunks are held softly, so that this
     * trial takes no memory from a request.
     */
    private static boolean canAllocate() {
        int count = (int) (ROOM_BYTES / CHUNK_BYTES);
        SoftReference<byte[][]> chunks = new SoftReference<>(new byte[count][]);
        for (int index = 0; index < count; index++) {
            byte[] chunk = new byte[CHUNK_BYTES];
            if (!keep(chunk, chunks.get(), index)) {
                return false;
            }
        }
        return true;
    }

    private static boolean keep(byte[] chunk, byte[][] chunks, int index) {
        if (chunks != null) {
            chunks[index] = chunk;
        }
        return chunks != null;
    }

    private boolean isMetaspaceFull() {
        for (MemoryPoolMXBean pool : classPools) {
            MemoryUsage usage = pool.getUsage();
            if (usage.getMax() > 0 && usage.getMax() - usage.getCommitted() < METASPACE_ROOM_BYTES) {
                return true;
            }
        }
        return false;
    }

    private long collectionMillis() {
        if (collectors == null) {
            findBeans();
        }
        long millis = 0;
        // An iterator would need memory.
        for (int index = 0; index < collectors.size(); index++) {
            millis += collectors.get(index).getCollectionTime();
        }
        return millis;
    }

    /** Runs in the first look, so that it doesn't delay the app's start. A runtime may lack the module. */
    private void findBeans() {
        collectors = List.of();
        if (ModuleLayer.boot().findModule("java.management").isEmpty()) {
            return;
        }
        collectors = ManagementFactory.getGarbageCollectorMXBeans();
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            if (pool.getType() == MemoryType.NON_HEAP && !pool.getName().startsWith("Code")) {
                classPools.add(pool);
            }
        }
        // Load the classes of this test while there is room for them.
        isMetaspaceFull();
    }
}
