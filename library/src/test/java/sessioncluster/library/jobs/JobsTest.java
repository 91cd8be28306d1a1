package sessioncluster.library.jobs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static sessioncluster.library.hooks.App.await;
import static sessioncluster.library.jobs.DueTimes.Owner.NOBODY_YET;
import static sessioncluster.library.jobs.DueTimes.Owner.OTHER_JVM;
import static sessioncluster.library.jobs.DueTimes.Owner.THIS_JVM;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalTime;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import sessioncluster.library.slot.Slot;

class JobsTest {

    public static class Work {
        final AtomicInteger bills = new AtomicInteger();
        final AtomicInteger reports = new AtomicInteger();
        final AtomicInteger ticks = new AtomicInteger();

        @Scheduled(cron = "${bill}")
        public void bill() {
            bills.incrementAndGet();
        }

        @Scheduled(fixedDelay = 3_600_000)
        public void report() {
            reports.incrementAndGet();
        }

        @Scheduled(fixedDelay = 20)
        public void tick() {
            ticks.incrementAndGet();
        }
    }

    @TempDir
    Path folder;
    private final Work work = new Work();

    @Test
    void cronJobThatIsDueDuringTheHealthChecksRunsAfterThem() throws Exception {
        Path unchecked = Files.createFile(folder.resolve("blue.unchecked"));
        long due = System.currentTimeMillis() + 4000;
        GenericApplicationContext app = start(LocalTime.now().plusSeconds(4).getSecond() + " * * * * *");
        try (app) {
            await(() -> System.currentTimeMillis() > due + 500);
            assertEquals(0, work.bills.get());
            Files.delete(unchecked);
            await(() -> work.bills.get() == 1);
        }
    }

    @Test
    void jobThatWaitsForTheOtherJvmLeavesTheOnlyThreadToOtherJobs() throws Exception {
        JobTurn other = jobsOf("green").turnOf(Work.class.getName() + ".report");
        assertTrue(other.tryToBegin());
        GenericApplicationContext app = start("-");
        try (app) {
            await(() -> work.ticks.get() > 30);
            assertEquals(0, work.reports.get());
            other.end();
            await(() -> work.reports.get() == 1);
        }
    }

    @Test
    void waitingJvmIsNext() throws Exception {
        JobTurn blue = jobsOf("blue").turnOf("job");
        JobTurn green = jobsOf("green").turnOf("job");
        assertTrue(blue.tryToBegin());
        assertFalse(green.tryToBegin());
        blue.end();
        assertFalse(blue.tryToBegin());
        assertTrue(green.tryToBegin());
    }

    @Test
    void dueTimeStaysWithItsJvmAcrossACutover() throws Exception {
        Jobs blue = jobsOf("blue");
        Jobs green = jobsOf("green");
        Path inactive = Files.createFile(folder.resolve("green.inactive"));
        assertEquals(NOBODY_YET, green.ownerOf(1000));
        assertEquals(THIS_JVM, blue.ownerOf(1000));
        Files.move(inactive, folder.resolve("blue.inactive"));
        assertEquals(OTHER_JVM, green.ownerOf(1000));
        assertEquals(NOBODY_YET, blue.ownerOf(3000));
        assertEquals(THIS_JVM, green.ownerOf(3000));
        // These jobs have waited for the scheduler's thread.
        assertEquals(THIS_JVM, blue.ownerOf(1000));
        assertEquals(THIS_JVM, green.ownerOf(2000));
        assertEquals(OTHER_JVM, blue.ownerOf(2000));
    }

    @Test
    void claimOfAWrongClockBlocksNoJob() throws Exception {
        long now = System.currentTimeMillis();
        jobsOf("blue").ownerOf(now + 3_600_000);
        assertEquals(THIS_JVM, jobsOf("green").ownerOf(now));
    }

    private Jobs jobsOf(String slot) throws IOException {
        Jobs jobs = new Jobs(new Slot(Map.of("SLOT_SHARED", folder.toString(), "SLOT_RUNTIME", folder.resolve(slot).toString())));
        jobs.openFiles();
        return jobs;
    }

    /** Starts an app without a scheduler bean, in the slot blue. */
    private GenericApplicationContext start(String cron) throws IOException {
        GenericApplicationContext app = new GenericApplicationContext();
        ScheduledAnnotationBeanPostProcessor processor = new ScheduledAnnotationBeanPostProcessor();
        JobRegistrar.addTo(processor, jobsOf("blue"), app);
        app.getBeanFactory().addEmbeddedValueResolver(text -> text.replace("${bill}", cron));
        app.registerBean(ScheduledAnnotationBeanPostProcessor.class, () -> processor);
        app.registerBean(Work.class, () -> work);
        app.refresh();
        return app;
    }
}
