"""Finds @Scheduled methods without a ShedLock lock. Every app server executes these methods."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from roles.app.archive import UNREADABLE, open_archive
from roles.app.artifact import Artifact
from roles.app.bytecode import Annotation, read_annotations
from roles.app.classes import own_classes
from roles.app.configuration import Configuration
from roles.engine.short_messages import shortened

SCHEDULED = "org.springframework.scheduling.annotation.Scheduled"
ENABLED = "org.springframework.scheduling.annotation.EnableScheduling"
LOCK = re.compile(r"net\.javacrumbs\.shedlock\..*\.SchedulerLock")
# The abbreviation and the length in nanoseconds of each Java TimeUnit, largest first.
UNITS = {
    "DAYS": ("d", 86_400 * 10**9),
    "HOURS": ("h", 3600 * 10**9),
    "MINUTES": ("min", 60 * 10**9),
    "SECONDS": ("s", 10**9),
    "MILLISECONDS": ("ms", 10**6),
    "MICROSECONDS": ("µs", 10**3),
    "NANOSECONDS": ("ns", 1),
}
# Maps each timing attribute of @Scheduled to the text that describes the schedule. The order
# matters, because `_schedule` uses the first attribute that is set. If initialDelay came first, a
# repeating job with an initial delay would be described as running "once".
PERIODS = {
    "fixedRate": "every {}",
    "fixedDelay": "{} after each run",
    "initialDelay": "once, {} after the start",
}


@dataclass(frozen=True)
class Job:
    """A method such as shop.Mail.send, and a schedule such as "every 1 h" or "cron 0 0 * * * *"."""

    name: str
    schedule: str


def unlocked_jobs(artifact: Artifact, configuration: Configuration) -> tuple[Job, ...]:
    """Return the app's own @Scheduled methods that have no @SchedulerLock."""
    try:
        with open_archive(artifact.path) as archive:
            annotated = {
                name: read_annotations(code)
                for name, code in own_classes(archive)
                if b"/scheduling/annotation/" in code
            }
    except (OSError, *UNREADABLE):
        return ()
    if not any(each.type == ENABLED for found in annotated.values() for each in found):
        return ()
    return tuple(
        job
        for name, found in sorted(annotated.items())
        for job in _jobs(name, found, configuration)
    )


def _jobs(name: str, found: Sequence[Annotation], configuration: Configuration) -> Iterator[Job]:
    locked = {each.member for each in found if LOCK.fullmatch(each.type)}
    scheduled = [each for each in found if each.type == SCHEDULED and each.member]
    for method in sorted({each.member for each in scheduled} - locked):
        schedules = (_schedule(each, configuration) for each in scheduled if each.member == method)
        # Remove duplicates, which arise because the compiler copies annotations to bridge methods.
        if schedule := " and ".join(dict.fromkeys(filter(None, schedules))):
            yield Job(f"{name}.{method}", shortened(schedule))


def _schedule(annotation: Annotation, configuration: Configuration) -> str:
    """Return a description of a @Scheduled annotation's schedule; "" if it is disabled."""
    periods = (name + form for name in PERIODS for form in ("", "String"))
    written = {name: annotation.value(name) for name in ("cron", *periods)}
    given = [(name, text) for name, text in written.items() if text not in ("", "-1")]
    resolved = [(name, value) for name, text in given if (value := configuration.resolved(text))]
    # If every attribute is a placeholder without a value, show the unresolved text, such as
    # ${mail.cron}.
    for name, text in resolved or given:
        if name == "cron":
            return "" if text == "-" else f"cron {text}"
        return PERIODS[name.removesuffix("String")].format(_duration(text, annotation))
    return ""


def _duration(text: str, annotation: Annotation) -> str:
    if not re.fullmatch(r"[0-9]{1,19}", text):
        return text
    total = int(text) * UNITS.get(annotation.value("timeUnit"), UNITS["MILLISECONDS"])[1]
    unit, size = next((unit, size) for unit, size in UNITS.values() if total % size == 0)
    return f"{total // size} {unit if total else 's'}"
