"""One app server, on which a test takes the part of the run."""

from itertools import count
from time import time
from types import SimpleNamespace

from roles.agent.machine.files import Files
from tests.unit.doubles.app_machine import AppMachine, SteppingClock
from tests.unit.doubles.tomcat import App, Session

PORTS = {"blue": 8080, "green": 18080}
LINGER = 100


class OwnFiles(Files):
    """Real files, for a user who can't give them to the app's group."""

    def permit(self, path, mode, group=""):
        super().permit(path, mode)


class LoneServer(AppMachine):
    """Its files are in memory, or else in a folder."""

    def __init__(self, folder=None):
        super().__init__(SteppingClock(int(time())), folder and OwnFiles(), str(folder or ""))
        self.has_live_run, self._numbers, self._wanted = False, count(1), {}
        self.clock.listeners.append(self._tick)

    def _tick(self):
        if self.has_live_run:
            self.renew_lock("run")
        for unit in self.systemd.slots.values():
            unit.tick()
        self.supervise()

    def wait(self, seconds):
        end = self.clock.now() + seconds
        while self.clock.now() < end:
            self.clock.sleep(1)

    def do(self, action, name, **variables):
        self.has_live_run = True
        self.renew_lock("run")
        return self.act(action, self._wanted[name], lock_id="run", **variables)

    def start(self, name, release, profile="sticky", app=None, **variables):
        self.systemd.apps[release] = app or App()
        self._wanted[name] = SimpleNamespace(
            name=name,
            state="active",
            revision=release,
            profile=profile,
            id=name + profile,
            port=PORTS[name],
        )
        return self.do("start", name, **variables)

    def release(self, name, release, *arguments, **variables):
        assert self.start(name, release, *arguments, **variables) and self.do("accept", name)

    def drain(self, name, seconds=LINGER):
        assert self.do("drain", name, until=self.clock.now() + seconds)

    def end_run(self):
        self.has_live_run = False
        self.files.remove(self.layout.lock_file)

    def jvm(self, name):
        return self.systemd.slots[name].jvm

    def slot(self, name):
        return next(each for each in self.facts().slots if each.name == name)

    def visit(self, name, visitors=1, is_saveable=True):
        """Return the sessions that the slot has after that."""
        jvm = self.jvm(name)
        for _ in range(visitors):
            jvm.begin(Session(next(self._numbers), jvm.id, is_saveable))
        return set(jvm.sessions)
