"""An app server without processes, on which the real agent runs."""

from errno import ENOSPC
from functools import cache
from os import strerror

from roles.agent.deploy_lock import try_step_lock
from roles.agent.entry import call, filled
from roles.agent.facts import facts_in
from roles.agent.machine.clock import Clock
from roles.agent.machine.machine import Machine
from roles.agent.machine.network import ProbeResponse
from roles.agent.queries.inspect_slots import Inspections
from roles.agent.services.supervisor import supervise_slots
from roles.agent.slots.handover import read_order
from roles.agent.slots.layout import Layout
from roles.agent.slots.names import SLOTS
from roles.agent.slots.readiness import PROBE_SECONDS, Readiness
from roles.agent.slots.reply import SlotReply
from roles.agent.slots.supervising import Supervisor
from roles.app.facts import AppFacts
from roles.app.paths import AppPaths
from roles.engine.facts import read_facts
from tests.unit.doubles.memory_files import MemoryFiles
from tests.unit.doubles.replies import read
from tests.unit.doubles.slot_units import SlotUnits
from tests.unit.doubles.tomcat import sessions_in

SESSION_SECONDS = 1800
CHECKS = Readiness("127.0.0.1", ":8080/ready", start_timeout=30, readiness_timeout=60)
CHANGES = ("write", "link", "hard_link", "move", "copy_folder", "remove")
UNUSED = (
    "properties migrations locations file_lines redis_password redis_place migration_lines "
    "follower_unit follower_unit_file actuator sessions_metric shared_paths must_keep_sessions "
    "desired_release journey verdicts"
)


class SteppingClock(Clock):
    """Time passes only in `sleep`, in whole seconds. Then the `listeners` get their turn."""

    def __init__(self, now=1_800_000_000):
        self._now, self.listeners, self.before_waiting = now, [], []

    def wait_for(self, condition, seconds):
        """What takes much less than a second happens without a step."""
        for listener in self.before_waiting:
            listener()
        return super().wait_for(condition, seconds)

    def now(self):
        return self._now

    def sleep(self, seconds):
        self._now += max(int(seconds), 1)
        for listener in self.listeners:
            listener()


class Kernel:
    """Stands for `Commands`, `Network`, `Processes` and `Traffic`."""

    def __init__(self, systemd):
        self._systemd, self.free_mb, self._last_request = systemd, 2000, {}

    def succeeds(self, *command):
        assert "sha256sum" in command
        return self._systemd.files.exists(command[2])

    def listens(self, port):
        return bool(self._systemd.at(port))

    def ask(self, url, seconds=2):
        jvm = self._systemd.at(int(url.split("/")[2].partition(":")[2]))
        return ProbeResponse(200 if jvm and jvm.answers_within(seconds) else 0)

    def page_from_loopback(self, url):
        return ""

    def note_request(self, port):
        self._last_request[port] = self._systemd.clock.now()

    def idle_seconds(self, port):
        now = self._systemd.clock.now()
        return now - self._last_request.setdefault(port, now)

    def available_mb(self):
        return self.free_mb

    def megabytes(self, process):
        return 300 if process else 0

    def identity(self, process):
        return f"jvm-{process}" if process else ""

    def environment(self, process):
        return next((jvm.environment for jvm in self._systemd.jvms() if jvm.process == process), {})

    def has_replaced_program(self, process):
        return False

    def open_files(self, process):
        return []

    def descriptors(self, process, is_wanted):
        return []

    def set_oom_score(self, process, score):
        for jvm in self._systemd.jvms():
            if jvm.process == process:
                jvm.oom_score = score


class WatchedFiles:
    """Passes each call on to `files`; before one that changes something, it calls `notice`."""

    def __init__(self, files, notice):
        def noticed(name, change):
            return lambda *arguments: (notice(name), change(*arguments))[1]

        for name in filter(lambda name: not name.startswith("_"), dir(files)):
            method = getattr(files, name)
            setattr(self, name, noticed(name, method) if name in CHANGES else method)


@cache
def _variables(root):
    paths = AppPaths("shop").variables
    return {
        **{name: root + path if path.startswith("/") else path for name, path in paths.items()},
        **CHECKS._asdict(),
        **dict.fromkeys(UNUSED.split(), ""),
        **{
            "keep_releases": 3,
            "seconds": 0,
            "answer_seconds": PROBE_SECONDS,
            "how": "deploy",
            "lock_id": "",
            "process": 0,
            **dict.fromkeys(
                (
                    "ends_unmovable",
                    "takes_saved",
                    "loads_exported",
                    "redis_fault",
                    "prefixes",
                    "families",
                    "id_lines",
                    "allowed_ids",
                ),
                "",
            ),
            "until": 0,
        },
    }


class AppMachine:
    """The app's paths are below `root`. `reply` is the last action's, `journal` the log."""

    def __init__(self, clock, files=None, root=""):
        self.clock, self.files, self._variables = (
            clock,
            files or MemoryFiles(clock),
            _variables(root),
        )
        self.layout, self.said, self.journal = filled(Layout, self._variables), [], []
        self.systemd = SlotUnits(clock, self.files, self.layout)
        self.kernel = kernel = Kernel(self.systemd)
        watched = WatchedFiles(self.files, self._count_change)
        self.machine = Machine(clock, watched, kernel, self.systemd, kernel, kernel, print)
        logging = self.machine._replace(files=self.files, say=self.journal.append)
        self._supervisor = Supervisor(logging, CHECKS, 0, kernel.idle_seconds)
        self._is_supervising = False
        self.files.make_folder(self.layout.releases)
        self._interruption, self.reply, self.boots = None, SlotReply(), 1
        # Whether the steps of a run can't write.
        self.is_disk_full = False
        clock.before_waiting.append(self._answer_questions)

    def _answer_questions(self):
        for jvm in self.systemd.jvms():
            jvm.answer_question()

    def renew_lock(self, run):
        self.files.remove(self.layout.lock_file)
        self.files.write(self.layout.lock_file, f'{{"id": "{run}"}}')

    def has_suspended_slot(self):
        return any(self.files.exists(f"{self.layout.slots}/{name}/suspended") for name in SLOTS)

    def shared_sessions(self, phases=("share", "take")):
        order = read_order(self.files, self.layout)
        if order.phase not in phases:
            return set()
        return sessions_in(self.files, f"{self.layout.shared_sessions}/{order.folder}/sessions")

    def supervise(self):
        """Let the supervisor look once, unless it has ended, or still waits for a start."""
        unit, busy = self.layout.supervisor_unit, self.systemd.busy
        if unit in self.systemd.running and not self._is_supervising:
            self._is_supervising = True
            try:
                has_work = supervise_slots(self._supervisor, self.layout, unit in busy)
                (busy.add if has_work else busy.discard)(unit)
            finally:
                self._is_supervising = False

    def act(self, action, slot, environment="", **variables):
        """Run an action on a slot of the planner; return whether it has succeeded."""
        folder = f"{self.layout.releases}/{slot.revision}"
        if action == "start":
            self.files.make_folder(folder)
        no_redis = 'SESSION_CLUSTER_EXCLUDE="Redis"\n' * (slot.profile == "sticky")
        new = {
            "release": slot.revision,
            "environment": f"# Made by the deploy. Session profile: {slot.profile}\n"
            f'SERVER_PORT="8080"\n{no_redis}{environment}',
            "unit_text": f"[Service]\nExecStart=java -jar {folder}/app.jar\n",
        }
        # A rollback sends files only if they contain a secret that has changed.
        if variables.get("how") == "rollback":
            new["environment"] = ""
        order = {
            **vars(slot),
            "action": action,
            "families": ",".join(getattr(slot, "families", ())),
        }
        order["desired_state"] = order.pop("state")
        with try_step_lock(self.machine, self.layout.state) as is_free:
            assert is_free
            assert self._call("steps.slot", {**new, **order, **variables})
        self.reply = read(SlotReply, self.said)
        return not self.reply.failure

    def facts(self):
        assert self._call("queries.app_facts", {})
        return read_facts(AppFacts, facts_in([*self.said, f"boot {self.boots}"]))

    def inspected_facts(self, next_profile="clustered"):
        facts, said = self.facts(), []
        machine = self.machine._replace(files=self.files, say=said.append)
        assert (
            call("queries.inspect_slots", machine, self._variables | {"next_profile": next_profile})
            == 0
        )
        return facts.with_inspection(read(Inspections, said))

    def reboot(self):
        """Lose the power, and start again."""
        self.boots += 1
        for unit in self.systemd.slots.values():
            unit.end()
        self.files.remove(self.layout.slot_runtime.rpartition("/")[0])
        self.systemd.running.clear()
        self.systemd.start(self.layout.unit)

    def interrupt_step(self, changes, event):
        """Let an event happen in the middle of a step, after it has changed this many files."""
        self._interruption = (changes, event)

    @property
    def is_about_to_fail(self):
        return bool(self._interruption)

    def _count_change(self, change):
        if self.is_disk_full and change in ("write", "copy_folder"):
            raise OSError(ENOSPC, strerror(ENOSPC))
        if self._interruption:
            changes, event = self._interruption
            self._interruption = (changes - 1, event) if changes else None
            if not changes:
                event()

    def _call(self, entry, variables):
        self.said = []
        machine = self.machine._replace(say=self.said.append)
        return call(entry, machine, {**self._variables, **variables}) == 0
