package sessioncluster.library.jobs;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static sessioncluster.library.hooks.App.await;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import sessioncluster.library.slot.Slot;
import sessioncluster.library.support.Turns;

class JobsTest {

    public static class Work {
        final AtomicInteger bills = new AtomicInteger();
        final AtomicInteger reports = new AtomicInteger();
        final AtomicInteger ticks = new AtomicInteger();

        @Scheduled(cron = "* * * * * *")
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

        /** Waits for at least a second, and so for a due time of `bill`. */
        void awaitDueTime() throws Exception {
            int before = ticks.get();
            await(() -> ticks.get() > before + 60);
        }
    }

    public static class WithShedLock extends Work {
        @Override
        @SchedulerLock
        @Scheduled(cron = "* * * * * *")
        public void bill() {
            super.bill();
        }

        @Override
        @SchedulerLock
        @Scheduled(fixedDelay = 3_600_000)
        public void report() {
            super.report();
        }
    }

    static class MethodProxyAdvisor {
    }

    static class SchedulerProxyAdvisor {
    }

    /** Wraps each method twice, as monitoring agents do. */
    static class Monitored extends ScheduledAnnotationBeanPostProcessor {
        @Override
        protected Runnable createRunnable(Object target, Method method) {
            Runnable inner = super.createRunnable(target, method);
            Runnable wrapper = inner::run;
            return wrapper::run;
        }
    }

    static class InCode implements Runnable {
        final Runnable itself = this;

        @Override
        public void run() {
        }

        @Override
        public String toString() {
            return "shop.Export(password=secret)";
        }
    }

    @TempDir
    Path folder;
    private final Work work = new Work();
    private final GenericApplicationContext app = new GenericApplicationContext();

    @BeforeEach
    void createFolders() throws IOException {
        Files.createDirectory(folder.resolve("jobs"));
        Files.createDirectory(folder.resolve("blue"));
    }

    @AfterEach
    void stop() {
        app.close();
    }

    @Test
    void onlyJvmRunsACronJobWithoutAwaitingItsHealthChecks() throws Exception {
        Files.createFile(folder.resolve("blue.unchecked"));
        start(new ScheduledAnnotationBeanPostProcessor());
        await(() -> work.bills.get() > 0);
    }

    @Test
    void inactiveJvmRunsNoCronJobInsideWrappersOrOfALateBean() throws Exception {
        Path inactive = Files.createFile(folder.resolve("blue.inactive"));
        start(new Monitored());
        Work late = app.getAutowireCapableBeanFactory().createBean(Work.class);
        late.awaitDueTime();
        assertEquals(0, work.bills.get() + late.bills.get());
        Files.delete(inactive);
        await(() -> work.bills.get() > 0 && late.bills.get() > 0);
    }

    @Test
    void jobThatRunsInTheOtherJvmWaitsWithoutAThreadUnlessItIsACronJob() throws Exception {
        Turns other = turns();
        List<String> jobs = List.of(Work.class.getName() + ".report", Work.class.getName() + ".bill");
        jobs.forEach(job -> assertTrue(other.tryToBegin(job)));
        start(new ScheduledAnnotationBeanPostProcessor());
        work.awaitDueTime();
        assertEquals(0, work.reports.get() + work.bills.get());
        // Only a postponed run could start from now on.
        Files.createFile(folder.resolve("blue.inactive"));
        work.awaitDueTime();
        jobs.forEach(other::end);
        await(() -> work.reports.get() == 1);
        work.awaitDueTime();
        assertEquals(0, work.bills.get());
    }

    @ParameterizedTest
    @ValueSource(classes = {MethodProxyAdvisor.class, SchedulerProxyAdvisor.class})
    void runWithShedLockNeverWaitsAndIsSkippedOnlyOutsideThatLock(Class<?> advisor) throws Exception {
        Files.createFile(folder.resolve("blue.inactive"));
        Turns other = turns();
        assertTrue(other.tryToBegin(WithShedLock.class.getName() + ".report"));
        app.registerBean("proxyScheduledLockAopBeanPostProcessor", advisor);
        start(new ScheduledAnnotationBeanPostProcessor());
        Work locked = app.getAutowireCapableBeanFactory().createBean(WithShedLock.class);
        locked.awaitDueTime();
        assertEquals(1, locked.reports.get());
        assertEquals(advisor == SchedulerProxyAdvisor.class, locked.bills.get() > 0);
        other.close();
    }

    @Test
    void appGetsSpringsRegistrarAndItsTasksInCodeAreReported() throws Exception {
        app.registerBean(SchedulingConfigurer.class, () -> registrar -> {
            assertEquals(ScheduledTaskRegistrar.class, registrar.getClass());
            registrar.addFixedDelayTask(new InCode(), 3_600_000);
            registrar.addCronTask(() -> { }, "0 0 3 * * *");
        });
        start(new ScheduledAnnotationBeanPostProcessor());
        List<String> lines = Files.readAllLines(folder.resolve("blue/app"));
        assertEquals(List.of("unlocked " + JobsTest.class.getName(), "unlocked shop.Export"),
                lines.stream().filter(line -> line.matches("(unlocked|broken) .*")).collect(Collectors.toList()));
    }

    @Test
    void waitingJvmIsNext() throws Exception {
        JobTurn blue = new JobTurn(turns(), "job");
        JobTurn green = new JobTurn(turns(), "job");
        assertTrue(blue.tryToBegin());
        blue.endAfter(() -> assertFalse(green.tryToBegin()));
        assertFalse(blue.tryToBegin());
        assertTrue(green.tryToBegin());
    }

    @Test
    void eachDueTimeHasOneJvmAcrossACutover() throws Exception {
        DueTimes blue = dueTimesOf("blue");
        DueTimes green = dueTimesOf("green");
        Path greenIsInactive = Files.createFile(folder.resolve("green.inactive"));
        assertFalse(green.claim(1000));
        assertTrue(blue.claim(1000));
        // Green asks before the cutover and blue after it, each for two jobs.
        assertFalse(green.claim(2000));
        Files.move(greenIsInactive, folder.resolve("blue.inactive"));
        assertFalse(green.claim(2000));
        assertTrue(blue.claim(2000));
        assertTrue(blue.claim(2000));
        assertFalse(blue.claim(4000));
        assertTrue(green.claim(4000));
        // These jobs have waited for the scheduler's thread.
        assertTrue(blue.claim(1000));
        assertFalse(green.claim(1000));
        assertTrue(green.claim(3000));
        assertFalse(blue.claim(3000));
    }

    @Test
    void fileBeginsWithTheLatestClaimAsInTheLastRelease() throws Exception {
        Path file = Files.write(folder.resolve("jobs/due"), ByteBuffer.allocate(Long.BYTES).putLong(1000).array());
        DueTimes blue = dueTimesOf("blue");
        assertFalse(blue.claim(1000));
        assertTrue(blue.claim(2000));
        assertEquals(2000, ByteBuffer.wrap(Files.readAllBytes(file)).getLong());
    }

    @Test
    void claimOfAWrongClockBlocksNoJob() throws Exception {
        long now = System.currentTimeMillis();
        dueTimesOf("blue").claim(now + 3_600_000);
        assertTrue(dueTimesOf("green").claim(now));
    }

    private Slot slot(String name) {
        return new Slot(Map.of("SLOT_SHARED", folder.toString(), "SLOT_RUNTIME", folder.resolve(name).toString()));
    }

    private Turns turns() throws IOException {
        return new Turns(folder.resolve("jobs/turns.lock"));
    }

    private DueTimes dueTimesOf(String slot) throws IOException {
        return new DueTimes(folder.resolve("jobs/due"), turns(), slot(slot)::isInactive);
    }

    /** Starts an app without a scheduler bean, in the slot blue. */
    private void start(ScheduledAnnotationBeanPostProcessor processor) {
        new Jobs(slot("blue")).addTo(processor, app);
        app.registerBean(ScheduledAnnotationBeanPostProcessor.class, () -> processor);
        app.registerBean(Work.class, () -> work);
        app.refresh();
    }
}
