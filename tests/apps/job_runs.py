"""The counter app with the jobs of Jobs.java, and the runs that its log reports."""

import re
from pathlib import Path
from typing import NamedTuple

from tests.apps.redis_beans import Variants

SOURCE = Path(__file__).with_name("Jobs.java")
CRON_MILLISECONDS = 2000


class JobRun(NamedTuple):
    start: int
    end: int

    @property
    def due(self):
        """The number of a cron job's due time. The timer may fire a little early."""
        return (self.start + 50) // CRON_MILLISECONDS


def counter_with_jobs(folder, boot):
    return Variants(folder, boot, SOURCE).having("Jobs")


def runs_in(log, job):
    found = re.findall(rf"JOB {job} (\d+) (\d+)", log)
    return [JobRun(int(start), int(end)) for start, end in found]


def overlaps(runs, other_runs):
    return [(a, b) for a in runs for b in other_runs if a.start < b.end and b.start < a.end]
