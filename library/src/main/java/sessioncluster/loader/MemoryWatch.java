package sessioncluster.loader;

import java.io.File;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;

/**
 * Ends a JVM that doesn't recover from an OutOfMemoryError, so that systemd restarts it. -XX:+ExitOnOutOfMemoryError
 * would also end a JVM in which one request has asked for too much, and all of its sessions with it.
 *
 * <p>The watch is part of the loader, so that it also runs in an app that the library doesn't support. It must work
 * with a full heap or metaspace, and so prepares everything that it needs to end the JVM.
 */
final class MemoryWatch implements Runnable {

    private static final long LOOK_MILLIS = 1000;
    // A request that fills the heap slowly needs several collections before it fails and frees the heap again.
    private static final int FAILED_TRIALS_TO_HALT = 15;
    // In a JVM that thrashes, a single trial can take minutes.
    private static final long SHORTAGE_MILLIS_TO_HALT = 45_000;
    // A thread may end a little after the OutOfMemoryError that has hit it.
    private static final int LOOKS_AFTER_SHORTAGE = 5;
    private static final long SHUTDOWN_MILLIS = 60_000;
    // The exit code of -XX:+ExitOnOutOfMemoryError.
    private static final int EXIT_CODE = 3;

    private final byte[] staysShort = bytes("session-cluster: the JVM exits, because it stays out of memory\n");
    private final byte[] shortLine = bytes("short 1\n");
    private final byte[] wellLine = bytes("short 0\n");
    private final FileOutputStream errors = new FileOutputStream(FileDescriptor.err);
    private final Runtime jvm = Runtime.getRuntime();
    private final VitalThreads threads = new VitalThreads();
    private final MemoryGauge memory = new MemoryGauge();
    private final Countdown countdown = new Countdown(SHORTAGE_MILLIS_TO_HALT, this::halt);
    private final RandomAccessFile report;
    private int failedTrials;
    private long looksSinceShortage = LOOKS_AFTER_SHORTAGE;

    private MemoryWatch(String folder) throws IOException, ClassNotFoundException {
        report = new RandomAccessFile(new File(folder, "memory"), "rw");
        // Runtime.halt needs this class.
        Class.forName("java.lang.Shutdown");
    }

    /** Starts the watch if this JVM is a slot. */
    static void start() {
        String folder = System.getenv().getOrDefault("SLOT_RUNTIME", "");
        if (folder.isEmpty()) {
            return;
        }
        try {
            MemoryWatch watch = new MemoryWatch(folder);
            startDaemon(watch, "watch the memory");
            startDaemon(watch.countdown, "limit a lack of memory");
        } catch (IOException | ClassNotFoundException failure) {
            System.err.println("session-cluster: cannot watch the memory: " + failure);
        }
    }

    private static void startDaemon(Runnable work, String what) {
        Thread thread = new Thread(work, "session-cluster: ".concat(what));
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void run() {
        report(wellLine);
        while (true) {
            try {
                Thread.sleep(LOOK_MILLIS);
                look();
            } catch (OutOfMemoryError | InterruptedException failure) {
                // The next look notices a shortage.
            }
        }
    }

    private void look() throws InterruptedException {
        if (failedTrials > 0 || memory.hasRunShort()) {
            report(shortLine);
            looksSinceShortage = 0;
            countdown.begin();
            failedTrials = memory.hasRoom() ? 0 : failedTrials + 1;
        } else if (++looksSinceShortage == LOOKS_AFTER_SHORTAGE) {
            report(wellLine);
        }
        if (failedTrials >= FAILED_TRIALS_TO_HALT) {
            halt();
        } else if (failedTrials == 0) {
            countdown.cancel();
            Thread ended = threads.findEnded();
            if (ended != null && (looksSinceShortage < LOOKS_AFTER_SHORTAGE || memory.hasRunShort())) {
                shutDown(ended);
            }
        }
    }

    /** Skips the shutdown hooks, which need memory. Saved sessions could also fill the next JVM's heap. */
    private void halt() {
        try {
            errors.write(staysShort);
        } catch (IOException unwritable) {
            // The exit matters more than its message.
        } finally {
            jvm.halt(EXIT_CODE);
        }
    }

    /** The heap has room again, so the JVM can finish its requests and save its sessions. */
    private void shutDown(Thread ended) throws InterruptedException {
        try {
            System.err.println("session-cluster: the JVM exits, because a lack of memory has ended its thread " + ended.getName());
            new Thread(() -> jvm.exit(EXIT_CODE), "session-cluster: exit").start();
            Thread.sleep(SHUTDOWN_MILLIS);
        } finally {
            jvm.halt(EXIT_CODE);
        }
    }

    /** Tells the kit whether the JVM may be about to exit. */
    private void report(byte[] line) {
        try {
            report.seek(0);
            report.write(line);
        } catch (IOException unwritable) {
            // The watch works without its report.
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }
}
