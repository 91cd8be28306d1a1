"""A site goes through generated steps and faults, and its visitors stay.

Each run's plan, last line and exit code must agree with what the visitors see. LIFE_SEED repeats
the steps of an earlier life, and LIFE_ON=one puts the site on one VM instead of five.
`.lab/reports/life-SEED/` has a line per step, each run's output, and all requests.
"""

import os
import re
import signal
from contextlib import redirect_stdout
from functools import partial
from itertools import cycle, islice
from math import inf
from random import Random, randrange
from time import monotonic, strftime

import pytest

from lab.counting import counter_data
from lab.engine import engine
from lab.network import visitor_addresses
from lab.topology import STATE, Topology
from lab.visitor_threads import VisitorThreads
from session_cluster.rollout.plan.losses import ENDS_SESSIONS
from session_cluster.rollout.progress import STEP
from tests.lab import agreement
from tests.lab.counters import environment
from tests.lab.interrupting import deploying
from tests.lab.inventories import with_hosts
from tests.lab.life_faults import (
    BAD_RELEASES,
    await_rest,
    install_small_disks,
    remove_cause,
    strike,
)
from tests.lab.life_steps import MOVE, SHORT_LINGER, Step, life_steps
from tests.lab.life_visitors import Browser, Journal
from tests.lab.rig import APP, JAVA_OPTS, Rig, wait_until
from tests.lab.sequences import label_of
from tests.lab.status_check import OK, WARNING, check_status

pytestmark = pytest.mark.sweep

STEPS, BUSY_VISITORS, IDLE_VISITORS = 20, 8, 24
IS_ONE_VM = os.environ.get("LIFE_ON") == "one"
HOSTS = {"app": 1} if IS_ONE_VM else {"lb": 1, "app": 3, "redis": 1}
SERVERS = tuple(f"app{number + 1}" for number in range(HOSTS["app"]))
# The watch needs this long to see a release's errors twice.
BAD_RELEASE_WATCH = 20
INTERRUPTED = 128 + signal.SIGINT
SETTINGS = (
    *counter_data("2.7"),
    # A life starts about fifty JVMs, and these options save CPU time at each start.
    f"{JAVA_OPTS} -XX:+UseSerialGC -Xms128m -XX:CompileThresholdScaling=4"
    " -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote",
    "session_timeout=2h",
    "keep_releases=2",
    "drain_timeout=10",
    "smoke_timeout=60",
    "session_gate_timeout=60",
)
HAS_ORDER = "grep -Eqs '^(move|take) ' /etc/*/move"
# A step's title is printed before the JVMs get their order. A quick move can be missed.
AWAIT_MOVE = f'timeout 5 sh -c "until {HAS_ORDER}; do sleep 0.02; done" || true'
PLANNED_LOSSES = re.compile(r"Sessions that end: (.*)")
# How a plan says that the number of ended sessions will be unknown.
UNCOUNTABLE = re.compile(r"Sessions that end: .*an unknown number|are lost|outside the inventory")
# The headlines of a failure for which the run has found no outside cause.
BLAMED = re.compile("The (release failed|app did not become ready|health checks failed) on")
STRUCK = "<<< The fault has struck at"
HARMLESS_TO_SESSIONS = (*BAD_RELEASES, "lost connection")
LOST_ON_SKIPPED = re.compile(r"Sessions in the memory of (.*) are lost")


class Operator:
    """Runs the kit with the settings and the inventory that the steps so far have led to."""

    def __init__(self, rig, folder, random):
        self.rig, self.folder, self.label = rig, folder, "r0"
        self.profile = random.choice(("sticky", "clustered"))
        self.allows_loss = False
        self.sticky_by = random.choice(("address", "cookie"))

    def run(self, number, step):
        """Return the run's exit code and output."""
        if step.action == "swap":
            self.profile = "clustered" if self.profile == "sticky" else "sticky"
        if step.is_new_release:
            self.label = f"r{number}"
        self.allows_loss = False
        exit_code, output = self._run(step)
        if exit_code == 1 and ENDS_SESSIONS in output and not agreement.SUMMARY.search(output):
            self.allows_loss = True
            return self._run(step)
        return exit_code, output

    def _run(self, step):
        if step.interrupted_at:
            return self._interrupt(step)
        if step.moment:
            return self._run_with_fault(step)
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

    def _run_with_fault(self, step):
        with deploying(self.rig, *self._data(step), inventory=self._inventory(step)) as deploy:
            titles = (line for line in deploy.lines() if line.lstrip().startswith(STEP))
            struck_at = inf
            if title := next(islice(titles, step.moment - 1, None), None):
                # The run waits, so that the fault comes before it has measured its result.
                deploy.process.send_signal(signal.SIGSTOP)
                strike(self.rig, step.fault, step.victim, hits_new_jvm=step.moment % 2 == 0)
                struck_at = monotonic()
                deploy.process.send_signal(signal.SIGCONT)
                deploy.printed.append(f"{STRUCK} {title}")
            output, exit_code = "".join([*deploy.printed, *deploy.lines()]), deploy.finish()
        # A run that has begun its rollout certainly counts requests.
        for run in agreement.RUNS:
            run.first = min(run.first, struck_at)
        return exit_code, output

    def _slots(self, step):
        return [self.rig.slots(name) for name in step.present]

    def _runs_one_release(self, step):
        slots = (slot for server in self._slots(step) for slot in server.values())
        return all(label_of(slot["revision"]) == self.label for slot in slots)

    def _inventory(self, step):
        hosts = (host.name for host in self.rig.topology.hosts)
        return with_hosts(self.folder, *(name for name in hosts if name not in step.removed))

    def _data(self, step):
        chosen = {
            "session_profile": self.profile,
            "sticky_by": self.sticky_by,
            "release_label": self.label,
            "restarts": "in_place" if step.in_place else "side_by_side",
            "linger": step.linger,
            "allow_session_loss": self.allows_loss and "true",
            "without": ",".join(step.skipped),
            "watch_seconds": BAD_RELEASE_WATCH if step.fault == "500" else 1,
        }
        # Each response names its server.
        variables = environment(EDITION="${server.address}", **BAD_RELEASES.get(step.fault, {}))
        return *SETTINGS, variables, *(f"{name}={value}" for name, value in chosen.items() if value)


def announces_loss(output):
    return bool(PLANNED_LOSSES.search(output) or LOST_ON_SKIPPED.search(output))


def unannounced(rig, output, losses):
    """Return the losses that the plan doesn't cover, by their servers and their number.

    A loss on an unknown server is covered by what the other losses leave of the plan's numbers.
    If the plan ends a removed server's sessions, it covers all losses on unknown servers.
    """
    announced = PLANNED_LOSSES.findall(output) + LOST_ON_SKIPPED.findall(output)
    names = {rig.address(name): name for name in SERVERS}
    total, left_over = len(losses), 0
    for part in ", ".join(announced).split(", "):
        if "when linger ends" in part:
            # A removed server lingers for `session_timeout`, which outlasts the life.
            continue
        places = set(re.findall(r"[\w.]*\w", part))
        covered = [each for each in losses if places & {"Redis", each[1], names.get(each[1])}]
        count = part.partition(" ")[0]
        limit = int(count) if count.isdigit() else total
        losses = [each for each in losses if each not in covered[:limit]]
        is_counted_on_server = count.isdigit() and places & set(SERVERS)
        # The plan names a removed server by its address, and can't count its sessions.
        if is_counted_on_server or places & set(names):
            left_over += max(limit - len(covered), 0)
    on_unknown_servers = [each for each in losses if not each[1]]
    return [each for each in losses if each not in on_unknown_servers[:left_over]]


def untruths(step, exit_code, output, seen):
    """Yield each difference between what a run has said and what the visitors have seen."""
    summary = agreement.SUMMARY.search(output)
    if summary and summary["lost"].isdigit() and int(summary["lost"]) < len(seen.losses):
        yield f"{len(seen.losses)} sessions ended, but the last line says {summary['lost']}"
    if not summary and (exit_code != 0 or seen.losses):
        yield "the run printed no last line"
    if summary and not summary["lost"].isdigit() and "The loss is unknown, because" not in output:
        yield "the last line doesn't say why the loss is unknown"
    if step.fault in BAD_RELEASES and (exit_code != 1 or not BLAMED.search(output)):
        yield f"the run with a bad release exited with {exit_code}, or blamed something else"
    # Nobody can tell a killed JVM from one that its release has crashed.
    if BLAMED.search(output) and step.fault not in (*BAD_RELEASES, "crash"):
        yield "the run blamed a good release"
    try:
        agreement.assert_runs_agree(seen.requests, losses=[])
    except AssertionError as error:
        yield f"the run misstates the requests: {error}"


def harm_without_fault(rig, step, output, seen):
    """Yield what visitors have suffered, and what the run couldn't count, although all was well."""
    if losses := unannounced(rig, output, seen.losses):
        yield f"the plan didn't announce the losses {losses}"
    # Until a run has healed the site, the last fault may still fail requests.
    if seen.failures and not step.heals:
        yield f"{len(seen.failures)} requests failed: {set(seen.failures)}"
    if seen.wrong_counts:
        yield f"updates were lost or repeated: {seen.wrong_counts}"
    is_unknown = "The loss is unknown" in output
    if is_unknown and not (step.interrupted_at or UNCOUNTABLE.search(output)):
        yield "the loss is unknown without a fault"


class Life:
    """Takes the site through the steps, and collects the faults, so that one life finds several."""

    def __init__(self, operator, journal, random, logs):
        self.operator, self.journal, self.random, self.logs = operator, journal, random, logs
        self.rig, self.faults, self._has_had_fault = operator.rig, [], False
        sources = cycle(visitor_addresses(engine().networks.get(self.rig.topology.name)))
        self.busy, self.idle = (
            [Browser(f"{kind}{n}", self.rig.url, next(sources), journal) for n in range(count)]
            for kind, count in (("busy", BUSY_VISITORS), ("idle", IDLE_VISITORS))
        )

    def begin(self, threads):
        exit_code, output = self.operator.run(0, Step("deploy", SERVERS))
        assert exit_code == 0, output
        install_small_disks(self.rig)
        await_rest(self.rig, SERVERS)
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
        has_fault = step.fault in BAD_RELEASES or STRUCK in output
        if has_fault:
            remove_cause(self.rig, step.fault, step.victim)
            await_rest(self.rig, step.present)
        self._visit(wakes_everybody or has_fault or announces_loss(output))
        with (self.logs / f"{number:02}.log").open("w") as log, redirect_stdout(log):
            print(output)
            status = self.operator.status(step)
            print(
                self.rig.run(
                    self.rig.topology.hosts[0].name, f"cat /etc/nginx/conf.d/{APP}-upstream.conf"
                )
            )
        seen, summary = self.journal.end_step(), agreement.SUMMARY.search(output)
        faults = list(untruths(step, exit_code, output, seen))
        is_interrupted = bool(step.interrupted_at) and exit_code == INTERRUPTED
        if step.fault in HARMLESS_TO_SESSIONS and unannounced(self.rig, output, seen.losses):
            faults.append(f"the recovery has ended the sessions {seen.losses}")
        needs_permission = not (self.operator.allows_loss or step.action == "rollback")
        if exit_code == 0 and needs_permission:
            skipped = "\n".join(each[0] for each in LOST_ON_SKIPPED.finditer(output))
            if losses := unannounced(self.rig, skipped, seen.losses):
                faults.append(f"the run exited with 0 after the losses {losses}")
        if not has_fault:
            faults += harm_without_fault(self.rig, step, output, seen)
            if exit_code != 0 and not is_interrupted:
                faults.append(f"the run exited with {exit_code}")
            # `status` warns of crashes and errors for some minutes.
            is_calm = not (is_interrupted or step.skipped or self._has_had_fault)
            if status > (OK if is_calm else WARNING):
                faults.append(f"status --check exited with {status}")
        self._has_had_fault |= has_fault
        self.faults += [f"step {number} ({step}): {fault}" for fault in faults]
        with (self.logs / "steps.log").open("a") as log:
            print(
                f"{strftime('%T')} {number:02} {step} → {self.operator.profile}",
                f"{monotonic() - began:.0f} s, exit {exit_code}, status {status}",
                f"{len(seen.requests)} requests, {len(seen.failures)} failed",
                f"{len(seen.losses)} sessions lost{', the fault has struck' * has_fault}",
                summary[0] if summary else "no summary",
                *(f"FAULT: {fault}" for fault in faults),
                sep=" | ",
                file=log,
            )

    def _visit(self, wakes_everybody):
        awake = self.random.sample(self.idle, IDLE_VISITORS // 4)
        for browser in self.busy + self.idle:
            if wakes_everybody or browser in self.busy + awake:
                browser.visit()
            else:
                browser.sleep_through_step()
        # Only a login gives a browser the current profile's cookie.
        for browser in (*awake[:2], self.random.choice(self.busy)):
            browser.log_out_and_in()


@pytest.fixture(scope="module")
def rig():
    with Rig(Topology(f"sweep-life-{len(SERVERS)}", "bookworm", HOSTS)).running() as rig:
        yield rig


def test_every_plan_last_line_and_exit_code_is_true(rig, tmp_path, record_property):
    seed = int(os.environ.get("LIFE_SEED") or randrange(1_000_000))
    print(f"LIFE_SEED={seed}")
    record_property("what visitors saw", f"a generated life: LIFE_SEED={seed}")
    steps, random = list(life_steps(seed, SERVERS, STEPS)), Random(seed)
    logs = STATE / "reports" / f"life-{seed}"
    logs.mkdir(parents=True, exist_ok=True)
    (logs / "steps.log").unlink(missing_ok=True)
    with (logs / "requests.log").open("w", buffering=1) as log, VisitorThreads() as threads:
        life = Life(Operator(rig, tmp_path, random), Journal(log), random, logs)
        life.begin(threads)
        for number, step in enumerate(steps, start=1):
            # A loss that an idle visitor hasn't noticed yet must not pass for an announced one.
            is_risky = number == STEPS or steps[number].action == "skip" or steps[number].fault
            life.take(number, step, wakes_everybody=is_risky)
    assert not life.faults, "\n".join([f"LIFE_SEED={seed}, logs in {logs}", *life.faults])
