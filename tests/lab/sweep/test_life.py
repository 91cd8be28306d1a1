"""A site with three servers goes through thirty generated steps, and its visitors stay.

Each run's plan and last line must agree with what the visitors see. LIFE_SEED repeats the steps of
an earlier life. `.lab/reports/life-SEED/` has a line per step, each run's output, and all requests.
"""

import os
import re
import signal
from contextlib import redirect_stdout
from functools import partial
from itertools import cycle
from random import Random, randrange
from time import monotonic, strftime

import pytest

from lab.counting import counter_data
from lab.engine import engine
from lab.network import visitor_addresses
from lab.topology import STATE
from lab.visitor_threads import VisitorThreads
from tests.lab import agreement
from tests.lab.counters import environment
from tests.lab.interrupting import deploying
from tests.lab.inventories import with_hosts
from tests.lab.life_steps import MOVE, SERVERS, SHORT_LINGER, Step, life_steps
from tests.lab.life_visitors import Browser, Journal
from tests.lab.rig import APP, JAVA_OPTS, Rig, wait_until
from tests.lab.sequences import label_of
from tests.lab.status_check import OK, WARNING, check_status

pytestmark = pytest.mark.sweep

STEPS, BUSY_VISITORS, IDLE_VISITORS = 30, 8, 24
INTERRUPTED = 128 + signal.SIGINT
SETTINGS = (
    *counter_data("2.7"),
    # A life starts about fifty JVMs, and these options save CPU time at each start.
    f"{JAVA_OPTS} -XX:+UseSerialGC -Xms128m -XX:CompileThresholdScaling=4"
    " -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote",
    # Each response names its server.
    environment(EDITION="${server.address}"),
    "session_timeout=2h",
    "backup_max_hours=0",
    "keep_releases=2",
    "watch_seconds=1",
    "drain_timeout=10",
    "smoke_timeout=60",
    "session_gate_timeout=60",
)
HAS_ORDER = "grep -Eqs '^(move|take) ' /etc/*/move"
# A step's title is printed before the JVMs get their order. A quick move can be missed.
AWAIT_MOVE = f'timeout 5 sh -c "until {HAS_ORDER}; do sleep 0.02; done" || true'
PLANNED_LOSSES = re.compile(r"Sessions that end: (.*)")
LOST_ON_SKIPPED = re.compile(r"Sessions in the memory of (.*) are lost")


class Operator:
    """Runs the kit with the settings and the inventory that the steps so far have led to."""

    def __init__(self, rig, folder, random):
        self.rig, self.folder, self.label = rig, folder, "r0"
        self.profile = random.choice(("sticky", "clustered"))
        self.sticky_by = random.choice(("address", "cookie"))

    def run(self, number, step):
        """Return the run's exit code and output."""
        if step.action == "swap":
            self.profile = "clustered" if self.profile == "sticky" else "sticky"
        if step.is_new_release:
            self.label = f"r{number}"
        if step.interrupted_at:
            return self._interrupt(step)
        script = f"{step.action}.py" if step.action in ("rollback", "drain") else "deploy.py"
        outcome = self.rig.deploy(*self._data(step), inventory=self._inventory(step), script=script)
        if step.action == "rollback":
            active = self._slots(step)[0]["active"]
            self.profile, self.label = active["store"], label_of(active["revision"])
        if step.linger == SHORT_LINGER and outcome.exit_code == 0:
            wait_until(partial(self._runs_one_release, step))
        return outcome.exit_code, outcome.output

    def status(self, step):
        return check_status(self.rig, *self._data(step), inventory=self._inventory(step))

    def _interrupt(self, step):
        with deploying(self.rig, *self._data(step), inventory=self._inventory(step)) as deploy:
            if any(name.startswith(step.interrupted_at) for name in deploy.operations()):
                if step.interrupted_at == MOVE:
                    self.rig.run(step.present[0], AWAIT_MOVE)
                deploy.process.send_signal(signal.SIGINT)
            output = "".join([*deploy.printed, *deploy.lines()])
            return deploy.finish(), output

    def _slots(self, step):
        return [self.rig.slots(name) for name in step.present]

    def _runs_one_release(self, step):
        slots = (slot for server in self._slots(step) for slot in server.values())
        return all(label_of(slot["revision"]) == self.label for slot in slots)

    def _inventory(self, step):
        servers = (name for name in SERVERS if name not in step.removed)
        return with_hosts(self.folder, "lb1", "redis1", *servers)

    def _data(self, step):
        chosen = {
            "session_profile": self.profile,
            "sticky_by": self.sticky_by,
            "release_label": self.label,
            "restarts": "in_place" if step.in_place else "side_by_side",
            "linger": step.linger,
            "without": ",".join(step.skipped),
        }
        return *SETTINGS, *(f"{name}={value}" for name, value in chosen.items() if value)


def announces_loss(output):
    return bool(PLANNED_LOSSES.search(output) or LOST_ON_SKIPPED.search(output))


def unannounced(rig, output, losses):
    """Return the losses that the plan doesn't cover, by their servers and their number."""
    announced = PLANNED_LOSSES.findall(output) + LOST_ON_SKIPPED.findall(output)
    names = {rig.address(name): name for name in SERVERS}
    for part in ", ".join(announced).split(", "):
        if "when linger ends" in part:
            # A removed server lingers for `session_timeout`, which outlasts the life.
            continue
        places = set(re.findall(r"[\w.]*\w", part))
        covered = [each for each in losses if places & {"Redis", each[1], names.get(each[1])}]
        count = part.partition(" ")[0]
        covered = covered[: int(count)] if count.isdigit() else covered
        losses = [each for each in losses if each not in covered]
    return losses


def untruths(rig, output, seen):
    """Yield each difference between what a run has said and what the visitors have seen."""
    if losses := unannounced(rig, output, seen.losses):
        yield f"the plan didn't announce the losses {losses}"
    summary = agreement.SUMMARY.search(output)
    if summary and summary["lost"].isdigit() and int(summary["lost"]) < len(seen.losses):
        yield f"{len(seen.losses)} sessions ended, but the last line says {summary['lost']}"
    if seen.failures:
        yield f"{len(seen.failures)} requests failed: {set(seen.failures)}"
    if seen.wrong_counts:
        yield f"updates were lost or repeated: {seen.wrong_counts}"
    try:
        agreement.assert_runs_agree(seen.requests, losses=[])
    except AssertionError as error:
        yield f"the run misstates the requests: {error}"


class Life:
    """Takes the site through the steps, and collects the faults, so that one life finds several."""

    def __init__(self, operator, journal, random, logs):
        self.operator, self.journal, self.random, self.logs = operator, journal, random, logs
        self.rig, self.faults = operator.rig, []
        sources = cycle(visitor_addresses(engine().networks.get(self.rig.topology.name)))
        self.busy, self.idle = (
            [Browser(f"{kind}{n}", self.rig.url, next(sources), journal) for n in range(count)]
            for kind, count in (("busy", BUSY_VISITORS), ("idle", IDLE_VISITORS))
        )

    def begin(self, threads):
        exit_code, output = self.operator.run(0, Step("deploy"))
        assert exit_code == 0, output
        for browser in self.busy + self.idle:
            browser.visit()
        uploading, logging_out, *others = self.busy
        threads.repeat(partial(uploading.visit, upload_seconds=1), pause=1)
        threads.repeat(logging_out.log_out_and_in, pause=5)
        for browser in others:
            threads.repeat(browser.visit, pause=self.random.uniform(0.7, 2))

    def take(self, number, step, wakes_everybody):
        began = monotonic()
        agreement.RUNS.clear()
        exit_code, output = self.operator.run(number, step)
        self._visit(wakes_everybody or announces_loss(output))
        with (self.logs / f"{number:02}.log").open("w") as log, redirect_stdout(log):
            print(output)
            status = self.operator.status(step)
            print(self.rig.run("lb1", f"cat /etc/nginx/conf.d/{APP}-upstream.conf"))
        seen, summary = self.journal.end_step(), agreement.SUMMARY.search(output)
        faults = list(untruths(self.rig, output, seen))
        is_interrupted = bool(step.interrupted_at) and exit_code == INTERRUPTED
        if exit_code != 0 and not is_interrupted:
            faults.append(f"the run exited with {exit_code}")
        if exit_code == 0 and seen.losses and not summary:
            faults.append("sessions ended, but the run printed no summary")
        if status > (WARNING if is_interrupted or step.skipped else OK):
            faults.append(f"status --check exited with {status}")
        self.faults += [f"step {number} ({step}): {fault}" for fault in faults]
        with (self.logs / "steps.log").open("a") as log:
            print(
                f"{strftime('%T')} {number:02} {step} → {self.operator.profile}",
                f"{monotonic() - began:.0f} s, exit {exit_code}, status {status}",
                f"{len(seen.requests)} requests, {len(seen.losses)} sessions lost",
                summary[0] if summary else "no summary",
                *(f"FAULT: {fault}" for fault in faults),
                sep=" | ",
                file=log,
            )

    def _visit(self, wakes_everybody):
        awake = self.random.sample(self.idle, IDLE_VISITORS // 4)
        for browser in self.busy + (self.idle if wakes_everybody else awake):
            browser.visit()
        # Only a login gives a browser the current profile's cookie.
        for browser in (*awake[:2], self.random.choice(self.busy)):
            browser.log_out_and_in()


@pytest.fixture(scope="module")
def rig():
    with Rig.of("sweep-life", "bookworm", servers=len(SERVERS)).running() as rig:
        yield rig


def test_every_plan_and_every_last_line_is_true(rig, tmp_path, record_property):
    seed = int(os.environ.get("LIFE_SEED") or randrange(1_000_000))
    print(f"LIFE_SEED={seed}")
    record_property("what visitors saw", f"a generated life: LIFE_SEED={seed}")
    steps, random = list(life_steps(seed, STEPS)), Random(seed)
    logs = STATE / "reports" / f"life-{seed}"
    logs.mkdir(parents=True, exist_ok=True)
    (logs / "steps.log").unlink(missing_ok=True)
    with (logs / "requests.log").open("w", buffering=1) as log, VisitorThreads() as threads:
        life = Life(Operator(rig, tmp_path, random), Journal(log), random, logs)
        life.begin(threads)
        for number, step in enumerate(steps, start=1):
            # A loss that an idle visitor hasn't noticed yet must not pass for an announced one.
            life.take(number, step, number == STEPS or steps[number].action == "skip")
    assert not life.faults, "\n".join([f"LIFE_SEED={seed}, logs in {logs}", *life.faults])
