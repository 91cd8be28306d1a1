"""The two JVMs of a server share the app's scheduled jobs."""

import re
from time import time

import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from roles.profile import Profile
from tests.apps.job_runs import counter_with_jobs, overlaps, runs_in
from tests.apps.local_swap import NEW_ID, OLD_ID, local_swap

pytestmark = pytest.mark.thorough
INTERVAL_JOBS = ("rate", "delay", "async")
# Spring Boot uses this scheduler for virtual threads. It starts a thread for each run.
THREAD_PER_RUN = "org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler"


class Server:
    def __init__(self, folder):
        self.folder = folder

    def runs(self, slot, job, since=0):
        log = (self.folder / slot / "app.log").read_text()
        return [run for run in runs_in(log, job) if run.start > since * 1000]

    def marker(self, slot, name):
        return self.folder / f"{slot}.{name}"

    @retry(stop=stop_after_delay(60), wait=wait_fixed(0.2), reraise=True)
    def await_runs(self, slot, job, count, since):
        assert len(self.runs(slot, job, since)) >= count

    def activate(self, slot, other):
        self.marker(other, "inactive").touch()
        self.marker(slot, "inactive").unlink()
        self.await_runs(slot, "cron", 2, since=time())


@pytest.mark.parametrize(
    ("boot", "options", "jobs"),
    [
        pytest.param("2.7", (), INTERVAL_JOBS, id="Boot 2.7"),
        pytest.param(
            "4",
            (f"--jobs.scheduler={THREAD_PER_RUN}", "--jobs.reactive=true"),
            (*INTERVAL_JOBS, "reactive"),
            id="Boot 4 with a thread per run",
        ),
        pytest.param("4", (), INTERVAL_JOBS, id="Boot 4", marks=pytest.mark.sweep),
    ],
)
def test_release_and_rollback_run_no_job_twice(tmp_path, boot, options, jobs):
    server = Server(tmp_path)
    with local_swap(tmp_path, counter_with_jobs(tmp_path, boot), *options) as (site, stack):
        stack.enter_context(site.running(Profile.STICKY, OLD_ID, options=["--jobs.release=old"]))
        server.marker(NEW_ID, "unchecked").touch()
        server.marker(NEW_ID, "inactive").touch()
        stack.enter_context(site.running(Profile.STICKY, NEW_ID, options=["--jobs.release=new"]))
        started = time()
        for slot in (NEW_ID, OLD_ID):
            for job in jobs:
                server.await_runs(slot, job, 3, since=started)
        server.await_runs(OLD_ID, "cron", 2, since=started)
        assert not server.runs(NEW_ID, "cron")
        server.marker(NEW_ID, "unchecked").unlink()
        server.activate(NEW_ID, OLD_ID)
        server.activate(OLD_ID, NEW_ID)
        problems = re.findall("^(?:broken|unlocked) .*", site.description(), re.MULTILINE)
        assert problems == ["unlocked kit.counter.Jobs$InCode"]
    for job in jobs:
        assert not overlaps(server.runs(OLD_ID, job), server.runs(NEW_ID, job)), job
    for job in ("cron", "renamed"):
        old, new = ({run.due for run in server.runs(slot, job)} for slot in (OLD_ID, NEW_ID))
        assert new and not old & new, job
