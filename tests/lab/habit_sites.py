"""Two sites with tests/apps/habits: one where nothing happens, and one that the kit changes."""

import json
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from zipfile import ZipFile

import httpx
from tenacity import RetryError

from tests.lab.habit_visitors import OPEN_SECONDS, Visitor
from tests.lab.rig import APP, wait_until

JOURNEY = [
    {"get": "/login"},
    {"post": "/login", "login": ["{unique}", "secret"]},
    {"get": "/basket"},
    {"get": "/", "shows": "{unique}"},
]
COUNTS = re.compile(r"Sessions: (\d+) moved, (\d+) still on the old release, (\d+) ended\.")


class Undisturbed(ExitStack):
    """The app without the kit. It skips all runs, and what is expected of them."""

    def __init__(self, url, folder):
        super().__init__()
        self.url, self.folder, self.visitors = url, folder, []

    def visitor(self, name, obstacle=""):
        self.visitors.append(visitor := Visitor(self.url, name, obstacle))
        self.callback(visitor.client.close)
        return visitor

    def run(self, script):
        """Run a script in the folder that the app writes to."""
        return subprocess.check_output(["sh", "-c", script], cwd=self.folder, text=True)

    def effects(self):
        return self.run("cat effects.log").splitlines()

    def wait_for_effect(self, effect, times=1):
        wait_until(lambda: self.effects().count(effect) >= times)

    @contextmanager
    def after_cutover(self, *_, **__):
        yield

    def _skip(self, *_, **__):
        pass

    plan = release = roll_back = _skip
    expect = expect_end_of = expect_fresh_start = expect_one_jvm = _skip


class Deployed(Undisturbed):
    """The app in a lab. It collects `surprises`, so that one slow test shows all of them."""

    def __init__(self, rig, jar, folder):
        super().__init__(rig.url, folder)
        self.rig, self.jar, self.surprises = rig, jar, []
        self._title = self._output = ""

    def run(self, script):
        return self.rig.run("app1", f"cd /var/log/{APP} && {script}")

    def app_log(self):
        """Return the app's and the library's complaints, which go with the lab."""
        journal = f"journalctl -q -u {APP}@blue -u {APP}@green"
        complaints = "grep -E ' (WARN|ERROR) |Exception:|session-cluster: '"
        return self.rig.run("app1", f"{journal} | {complaints} | cut -c 1-400 | tail -n 60")

    def _kit(self, title, *data, **options):
        app = f"app_jar={self.jar}", f"journey={json.dumps(JOURNEY)}", "session_profile=sticky"
        patience = "readiness_timeout=280", f"read_timeout={OPEN_SECONDS}"
        # Two JVMs write the effects to one file, which "auto" might see.
        outcome = self.rig.deploy_well(*app, *patience, "restarts=side_by_side", *data, **options)
        # Only what the run tells its user counts, not pyinfra's JSON.
        self._title, self._output = title, re.sub(r"(?m)^\{.*\n", "", outcome.output)
        print(f"===== {title} ({outcome.seconds:.0f} s)\n{self._output}")

    def plan(self, edition):
        self._kit(f"plan for {edition}", *_labelled(edition), flags=["--dry"])

    def release(self, edition, *data, changes_coupon=False):
        jar = [_with_changed_coupon(self.jar, self.folder)] if changes_coupon else []
        self._kit(f"release {edition}", *_labelled(edition), *jar, *data)

    def roll_back(self):
        self._kit(f"rollback after {self._title}", script="rollback.py")

    @contextmanager
    def after_cutover(self, run, visitor):
        """Enter as soon as the run has moved that visitor, and leave when it has ended."""
        before = visitor.edition
        with ThreadPoolExecutor(1) as thread:
            running = thread.submit(run)
            wait_until(lambda: running.done() or visitor.edition != before, OPEN_SECONDS)
            yield
            running.result()

    def _check(self, is_right, surprise):
        if not is_right:
            self.surprises.append(f"{self._title}: {surprise}")

    def expect(self, *patterns, counts=(), **editions):
        """Check the last run's output, its possible counts, and who is on which edition."""
        for pattern in patterns:
            self._check(re.search(pattern, self._output), f"the output lacks {pattern}")
        if counts:
            said = (line := COUNTS.search(self._output)) and tuple(map(int, line.groups()))
            self._check(said in counts, f"moved, still there, ended: {said}, not one of {counts}")
        for edition, visitors in editions.items():
            found = {each.name: each.edition for each in visitors}
            self._check({*found.values()} == {edition}, f"not all are on {edition}: {found}")

    def expect_end_of(self, stream):
        try:
            stream.read()
        except httpx.TransportError as error:
            self._check(False, f"the idle stream has not ended properly: {error!r}")

    def expect_fresh_start(self, visitors):
        """A session that counts as ended may lack an attribute, but must not have a broken one."""
        for visitor in visitors:
            page = visitor.answer(f"POST /{visitor.obstacle}")
            self._check(page.startswith("200"), f"{visitor.name} counts as ended, and gets {page}")
            # Later runs must not find this visitor.
            visitor.answer("POST /logout", headers={"X-CSRF-TOKEN": visitor.token()})

    def expect_one_jvm(self):
        try:
            wait_until(lambda: self.rig.run("app1", "pgrep -c java") == "1\n", 120)
        except RetryError:
            self._check(False, "the old slot keeps running without visitors")


def _labelled(edition):
    return f"release_label={edition}", f"app_environment={json.dumps({'EDITION': edition})}"


def _with_changed_coupon(jar, folder):
    file = folder / "changed.jar"
    with ZipFile(jar) as old, ZipFile(file, "w") as new:
        for item in old.infolist():
            content = old.read(item)
            if item.filename.endswith("/Coupon.class"):
                # A name of the same length keeps the class file valid.
                content = content.replace(b"percent", b"portion")
            new.writestr(item, content)
    return f"app_jar={file}"
