package net.javacrumbs.shedlock.spring.annotation;

import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;

/** Has the name by which the library recognizes ShedLock. */
@Retention(RetentionPolicy.RUNTIME)
public @interface SchedulerLock {
}
