package kit.counter;

import java.time.Duration;
import java.util.concurrent.ScheduledFuture;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import org.springframework.stereotype.Component;
import org.springframework.util.Assert;
import reactor.core.publisher.Mono;

/** Scheduled jobs for the counter app. Each run prints its job's name, its start and its end. */
@Configuration
@EnableAsync
@EnableScheduling
class Jobs {

    static void work(String job, long milliseconds) throws InterruptedException {
        long start = System.currentTimeMillis();
        Thread.sleep(milliseconds);
        report(job, start);
    }

    static void report(String job, long start) {
        System.out.println("JOB " + job + " " + start + " " + System.currentTimeMillis());
    }

    @Bean
    TaskScheduler taskScheduler(@Value("${jobs.scheduler:kit.counter.Jobs$Casting}") Class<? extends TaskScheduler> type)
            throws ReflectiveOperationException {
        return type.getDeclaredConstructor().newInstance();
    }

    @Component
    static class InCode implements SchedulingConfigurer, Runnable {
        @Override
        public void configureTasks(ScheduledTaskRegistrar registrar) {
            // Apps that cancel jobs read private fields through the registrar's class.
            Assert.state(registrar.getClass() == ScheduledTaskRegistrar.class, "The registrar is not Spring's");
            registrar.addFixedDelayTask(this, 3_600_000);
        }

        @Override
        public void run() {
        }
    }

    /** A common recipe for cancelling the jobs of a bean relies on the class of the task, which Spring 6.2 wraps. */
    static class Casting extends ThreadPoolTaskScheduler {
        Casting() {
            setPoolSize(3);
        }

        @Override
        public ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
            Object inner = task instanceof ScheduledMethodRunnable ? task : new DirectFieldAccessor(task).getPropertyValue("runnable");
            Assert.notNull(((ScheduledMethodRunnable) inner).getTarget(), "The task has no bean");
            return super.schedule(task, trigger);
        }
    }

    @Component
    static class Intervals {
        @Scheduled(fixedRate = 200)
        public void withoutPauses() throws InterruptedException {
            work("rate", 300);
        }

        @Scheduled(fixedDelay = 50)
        public void withPauses() throws InterruptedException {
            work("delay", 200);
        }

        @Async
        @Scheduled(fixedRate = 500)
        public void inBackground() throws InterruptedException {
            work("async", 400);
        }

        @Scheduled(cron = "*/2 * * * * *")
        public void bill() throws InterruptedException {
            work("cron", 0);
        }
    }

    @Component
    @ConditionalOnProperty("jobs.reactive")
    static class Reactive {
        @Scheduled(fixedRate = 500)
        public Mono<Long> subscribed() {
            return Mono.fromSupplier(System::currentTimeMillis)
                    .delayElement(Duration.ofMillis(400))
                    .doOnNext(start -> report("reactive", start));
        }
    }

    @Component
    @ConditionalOnProperty(name = "jobs.release", havingValue = "old")
    static class OldName {
        @Scheduled(cron = "*/2 * * * * *")
        public void send() throws InterruptedException {
            work("renamed", 0);
        }
    }

    @Component
    @ConditionalOnProperty(name = "jobs.release", havingValue = "new")
    static class NewName {
        @Scheduled(cron = "*/2 * * * * *")
        public void send() throws InterruptedException {
            work("renamed", 0);
        }
    }
}
