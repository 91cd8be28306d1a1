"""Two sites with tests/apps/habits: one that nobody touches, and one that the kit changes."""

import json
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from difflib import unified_diff
from functools import partial
from zipfile import ZipFile

from lab.counting import BOOT_VERSIONS
from lab.topology import PROJECT
from tests.apps.local_app import local_app
from tests.lab.counters import edition
from tests.lab.habit_visitors import OPEN_SECONDS, OpenRequests, Visitor
from tests.lab.rig import APP, STICKY, wait_until

JAR = PROJECT / f"tests/apps/habits/target/{BOOT_VERSIONS['4']}/habits.jar"
JOURNEY = [
    {"get": "/login"},
    {"post": "/login", "login": ["{unique}", "secret"]},
    {"get": "/basket"},
    {"get": "/", "shows": "{unique}"},
]
SETTINGS = (
    STICKY,
    f"app_jar={JAR}",
    f"journey={json.dumps(JOURNEY)}",
    "readiness_timeout=280",
    f"read_timeout={OPEN_SECONDS}",
    # Two JVMs write the effects to one file, which "auto" might see.
    "restarts=side_by_side",
)


@dataclass(frozen=True)
class Site:
    """`run` runs a script in the folder that the app writes its side effects to."""

    url: str
    run: Callable[[str], str]

    def effects(self):
        return self.run("cat effects.log").splitlines()

    def wait_for_effect(self, effect, times=1):
        wait_until(lambda: self.effects().count(effect) >= times)


class Both:
    """A visitor, or some open requests, on each site. Calling a method calls it on both."""

    def __init__(self, untouched, deployed):
        self.untouched, self.deployed = untouched, deployed

    def __getattr__(self, method):
        def call(*arguments):
            getattr(self.untouched, method)(*arguments)
            getattr(self.deployed, method)(*arguments)

        return call


class HabitSites:
    def __init__(self, rig, untouched, folder):
        self.rig, self.untouched, self._folder = rig, untouched, folder
        self.deployed = Site(rig.url, lambda s: rig.run("app1", f"cd /var/log/{APP} && {s}"))
        self.visitors, self._ended = [], set()

    def visitor(self, name, obstacle=""):
        sites = (self.untouched, self.deployed)
        self.visitors.append(Both(*(Visitor(site.url, name, obstacle) for site in sites)))
        return self.visitors[-1]

    def open_requests(self, topic, visitors):
        return Both(
            OpenRequests(self.untouched, topic, *(each.untouched for each in visitors)),
            OpenRequests(self.deployed, topic, *(each.deployed for each in visitors)),
        )

    def release(self, name, *data, **options):
        return self.rig.deploy_well(*SETTINGS, *edition(name), *data, **options).output

    def roll_back(self):
        return self.rig.deploy_well(*SETTINGS, script="rollback.py").output

    def rolling_back(self, name, until_moved):
        return self._running(self.roll_back, name, until_moved)

    def releasing(self, name, *data, until_moved):
        return self._running(lambda: self.release(name, *data), name, until_moved)

    @contextmanager
    def _running(self, command, name, until_moved):
        """Enter when the run has moved a visitor, and leave when it has ended; yield its future."""
        with ThreadPoolExecutor(1) as thread:
            run = thread.submit(command)
            wait_until(lambda: run.done() or until_moved.deployed.edition == name, OPEN_SECONDS)
            yield run

    def jar_with_changed_coupon(self):
        file = self._folder / "changed.jar"
        with ZipFile(JAR) as old, ZipFile(file, "w") as new:
            for item in old.infolist():
                content = old.read(item)
                if item.filename.endswith("/Coupon.class"):
                    # A name of the same length keeps the class file valid.
                    content = content.replace(b"percent", b"portion")
                new.writestr(item, content)
        return f"app_jar={file}"

    def wait_for_one_jvm(self):
        wait_until(lambda: self.rig.run("app1", "pgrep -c java") == "1\n", 120)

    def assert_fresh_start(self, visitors):
        """A session that counts as ended is gone, and its login with it."""
        for visitor in (each.deployed for each in visitors):
            assert visitor.answer("GET /") == "200 nobody", visitor.name
            # Later runs must not find this visitor.
            visitor.answer("POST /logout", headers={"X-CSRF-TOKEN": visitor.token()})
            self._ended.add(visitor.name)

    def assert_same_as_untouched(self):
        """Compare all responses and side effects so far."""
        expected = self._record(self.untouched, [each.untouched for each in self.visitors])
        found = self._record(self.deployed, [each.deployed for each in self.visitors])
        differences = unified_diff(expected, found, "untouched", "deployed", n=0, lineterm="")
        assert not (text := "\n".join(differences)), text

    def _record(self, site, visitors):
        lines, effects = [], site.effects()
        for visitor in visitors:
            own = [each for each in effects if each.startswith(f"{visitor.name} ")]
            # The callbacks of one logout come in any order.
            endings = sorted(each for each in own if " ends: " in each)
            in_order = iter(endings)
            own = [next(in_order) if each in endings else each for each in own]
            lines += [f"{visitor.name} #{n} {each}" for n, each in enumerate(visitor.seen)]
            # How a session ends that a run has counted as ended is not specified.
            unspecified = [*endings, f"{visitor.name} logs out"] * (visitor.name in self._ended)
            lines += [each for each in own if each not in unspecified]
        return lines


def browse(*visitors):
    for visitor in visitors:
        visitor.browse()


def log_out(*visitors):
    for visitor in visitors:
        visitor.log_out()


def editions_of(*visitors):
    """Return the releases that serve these visitors in the lab."""
    return {visitor.deployed.edition for visitor in visitors}


def _run_in(folder, script):
    return subprocess.check_output(["sh", "-c", script], cwd=folder, text=True)


@contextmanager
def habit_sites(rig, folder):
    """Start the untouched site; the lab gets no deploy."""
    options = "--server.address=127.0.0.1", "--server.shutdown=immediate"
    with local_app(folder, JAR, *options, environment={"LOGS_DIRECTORY": str(folder)}) as url:
        sites = HabitSites(rig, Site(url, partial(_run_in, folder)), folder)
        yield sites
        for visitor in sites.visitors:
            visitor.untouched.client.close()
            visitor.deployed.client.close()
