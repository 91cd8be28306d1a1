"""systemd with an app's units. It reads the slots' conditions and files from the real drop-in."""

import re
from fnmatch import fnmatch
from functools import cache
from itertools import count

from roles.agent.slots.fingerprint import sum_of
from roles.agent.slots.names import SLOTS
from roles.engine.templates import render
from tests.unit.doubles.tomcat import START_SECONDS, App, Jvm, Redis

RESTART_SECONDS = 5


@cache
def _options(layout, name):
    variables = {**layout._asdict(), "app_state": "/unused"}
    text = render("app/systemd/system/app@.service.d/00-slot.conf.j2", **variables)
    options, joined = {}, text.replace("\\\n", "").replace("%i", name)
    for key, value in re.findall(r"^(\w+)=(.+)", joined, re.MULTILINE):
        options.setdefault(key, []).append(value)
    return options


class SlotUnit:
    """`due` is the time at which its JVM opens its port, or at which systemd restarts it."""

    def __init__(self, systemd, name):
        self._systemd, self._files, self._layout = systemd, systemd.files, systemd.layout
        self.name, self.unit = name, f"{self._layout.app_name}@{name}.service"
        self._options = _options(self._layout, name)
        self._runtime = f"{self._layout.slot_runtime}@{name}"
        self.sessions_folder = f"{self._layout.saved_sessions}@{name}"
        self.jvm, self.due, self.log = None, None, []

    def start(self):
        if not self.jvm and self._meets_conditions():
            self._execute()

    def stop(self):
        if self.jvm:
            self.jvm.shut_down()
        self.end()

    def crash(self):
        if self.jvm:
            self.end()
            self.due = self._systemd.clock.now() + RESTART_SECONDS

    def end(self):
        self.jvm = self.due = None
        self._files.remove(self._runtime)

    def tick(self):
        if self.jvm:
            self.jvm.tick()
        if self.due is None or self._systemd.clock.now() < self.due:
            return
        self.due = None
        if not self.jvm:
            # A restart skips the conditions.
            self._execute()
        elif not self.jvm.finish_start(is_port_free=not self._systemd.at(self.jvm.port)):
            self.crash()

    def _meets_conditions(self):
        folder, _, pattern = self._options["ConditionPathExistsGlob"][0].rpartition("/")
        return any(fnmatch(name, pattern) for name in self._files.names(folder)) and any(
            self._files.exists(each.lstrip("|!")) != each.startswith("|!")
            for each in self._options["ConditionPathExists"]
        )

    def _execute(self):
        files, systemd = self._files, self._systemd
        condition, preparation = self._options["ExecCondition"][0].split("|| exit 1;")
        tests = re.findall(r"(! )?-e (\S+)", condition)
        if not any(files.exists(path) != bool(negation) for negation, path in tests):
            return
        unit_file = self._layout.unit_file.replace(self._layout.unit, self.unit)
        unit = files.text(unit_file)
        settings = (f"{self._layout.configuration}/{self.name}.{end}" for end in ("env", "yml"))
        files.write(f"{self._runtime}.sum", sum_of(*map(files.text, settings), unit))
        files.make_folder(self._runtime)
        self._prepare_sessions(preparation)
        text = "".join(files.text(path.lstrip("-")) for path in self._options["EnvironmentFile"])
        environment = dict(re.findall(r'^(\w+)="?(.*?)"?$', text, re.MULTILINE))
        drop_in = files.text(f"{unit_file}.d/00-release.conf")
        release = re.search(r"/releases/([^/\s]+)", unit + drop_in)[1]
        app = systemd.apps.get(release, systemd.usual_app)
        self.jvm = Jvm(
            files, next(systemd.processes), release, app, environment, self._say, systemd
        )
        self.due = systemd.clock.now() + START_SECONDS

    def _prepare_sessions(self, command):
        files, folder = self._files, self.sessions_folder
        files.make_folder(folder)
        kept = re.findall(r"! -name (\S+)", command)
        files.remove(*(f"{folder}/{name}" for name in files.names(folder) if name not in kept))
        source, destination = re.search(r"mv (\S+) (\S+);", command).groups()
        if files.exists(f"{folder}/{source}"):
            files.move(f"{folder}/{source}", f"{folder}/{destination}")

    def _say(self, line):
        self.log.append((self._systemd.clock.now(), line))


class SlotUnits:
    """Stands for `Systemd`; `apps` has the releases that behave unusually."""

    def __init__(self, clock, files, layout):
        self.clock, self.files, self.layout = clock, files, layout
        self.apps, self.processes, self.running = {}, count(100), set()
        self.usual_app, self.busy, self.redis = App(), set(), Redis()
        self.reloads, self.has_unread_files = 0, False
        self.slots = {name: SlotUnit(self, name) for name in SLOTS}
        self._units = {each.unit: each for each in self.slots.values()}

    def jvms(self):
        return [each.jvm for each in self.slots.values() if each.jvm]

    def at(self, port):
        return next((jvm for jvm in self.jvms() if jvm.listens and jvm.port == port), None)

    def start(self, *units, timeout=None):
        for unit in units:
            if unit in self._units:
                self._units[unit].start()
            elif unit not in self.running:
                self.restart(unit)
            if unit == self.layout.unit:
                self.start(*self._units, self.layout.supervisor_unit)
        return True

    def stop(self, unit):
        self._units[unit].stop()

    def restart(self, unit, wait=True):
        self.running.add(unit)
        # A supervisor begins with a look at everything.
        self.busy.add(unit)

    def kill(self, unit):
        self._units[unit].crash()

    def forget_failure(self, unit):
        pass

    def reload(self):
        self.reloads += 1
        self.has_unread_files = False

    def needs_reload(self, unit):
        return self.has_unread_files

    def is_enabled(self, unit):
        return True

    def is_active(self, unit):
        return unit in self.running or bool(self.main_process(unit))

    def value(self, unit, name):
        assert name == "ActiveState"
        return "activating" if unit in self._units and self._units[unit].due else "inactive"

    def number(self, unit, name):
        return 0

    def main_process(self, unit):
        jvm = unit in self._units and self._units[unit].jvm
        return jvm.process if jvm else 0

    def log(self, unit, since):
        return [line for time, line in self._units[unit].log if time >= since]
