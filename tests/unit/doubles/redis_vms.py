"""Redis hosts on loopback: a folder each, with the real agent, Redis and Sentinel.

Only systemctl is played. It starts the servers as processes, and does nothing for other units.
"""

import re
import subprocess
from contextlib import contextmanager
from pathlib import Path

from roles.agent.entry import call
from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands, ProgramResult
from roles.agent.machine.files import Files
from roles.agent.machine.machine import machine_of
from roles.agent.machine.network import Network
from roles.agent.queries import redis_facts
from roles.agent.queries.check_redis import RedisCheck
from roles.agent.redis.configuring import SharedSecrets
from roles.agent.redis.host import LOOPBACK, RedisHost
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.redis.desired import check_call, configure_call
from roles.redis.facts import RedisFacts
from roles.redis.group import RedisGroup
from roles.redis.paths import RedisPaths
from roles.redis.settings import RedisSettings
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.redis_group import APP1, redis_run
from tests.unit.doubles.replies import read
from tests.unit.doubles.role import role_facts, role_settings

REDIS, SENTINEL = RedisPaths.redis_server, RedisPaths.sentinel_service


def paths_in(folder, app_name):
    moved = {
        name: re.sub(r"(?<!\S)/", f"{folder}/", value)
        for name, value in RedisPaths(app_name).variables.items()
    }
    return type("MovedPaths", (RedisPaths,), moved)(app_name)


class OwnFiles(Files):
    """All files belong to the user who runs the tests."""

    def write(self, path, content, mode=0o600, group="", owner=""):
        super().write(path, content, mode)


class OwnLoopback(Network):
    """The hosts share one machine, so each has its own address in place of 127.0.0.1."""

    def __init__(self, commands, address):
        super().__init__(commands)
        self._address = address

    def connect(self, endpoint, seconds):
        address = endpoint.address.replace(LOOPBACK, self._address)
        return super().connect(endpoint._replace(address=address), seconds)


class PlayedSystemd(Commands):
    """`calls` has the arguments of each systemctl that changes something."""

    def __init__(self, paths):
        self.paths, self.processes, self.calls = paths, {}, []
        self._active, self._enabled = set(), set()

    def run(self, *command, timeout=None):
        if command[0] == "systemctl":
            verb, *_, unit = *command[1:], command[-1]
            return ProgramResult(int(not self._systemctl(verb, unit)))
        if command[0] in ("sysctl", "pgrep"):
            return ProgramResult(1)
        return super().run(*command, timeout=timeout)

    def _systemctl(self, verb, unit):
        if verb.startswith("is-"):
            return unit in (self._active if verb == "is-active" else self._enabled)
        self.calls.append(f"{verb} {unit}")
        if verb == "enable":
            self._enabled.add(unit)
        if verb in ("restart", "kill"):
            self.stop(unit, kill=verb == "kill")
        if verb == "restart":
            self.start(unit)
        return True

    def start(self, unit):
        paths = self.paths
        includes = ("--include", paths.redis_settings, "--include", f"{paths.redis_tls}/*.conf")
        arguments = {
            REDIS: (paths.redis_conf, *includes),
            SENTINEL: (paths.sentinel_conf, "--sentinel", "--pidfile", f"{paths.sentinel_log}.pid"),
        }
        self._active.add(unit)
        if unit in arguments:
            command = [REDIS, *arguments[unit]]
            self.processes[unit] = subprocess.Popen(command, stdout=subprocess.DEVNULL)

    def stop(self, unit, kill=False):
        self._active.discard(unit)
        if process := self.processes.pop(unit, None):
            process.kill() if kill else process.terminate()
            process.wait()


class RedisVm:
    def __init__(self, folder, address=LOOPBACK, app_name="site"):
        self.member, self.paths = Member(folder.name, address), paths_in(folder, app_name)
        self.systemd, self.said = PlayedSystemd(self.paths), []
        machine = machine_of(Clock(), OwnFiles(), self.systemd, self.said.append)
        self.machine = machine._replace(network=OwnLoopback(self.systemd, address))
        self.host = RedisHost(self.machine, self.paths.redis_layout)
        for path in (f"{self.paths.redis_data_folder}/", self.paths.redis_log):
            Path(path.rpartition("/")[0]).mkdir(parents=True)

    def run(self, script, variables):
        """Run an entry point of the agent, with this host's paths."""
        entry = f"{Path(script.path).parent.name}.{script.name}"
        self.said.clear()
        code = call(entry, self.machine, {**variables, **self.paths.variables})
        return ScriptResult(not code, list(self.said))

    def facts(self, test_session_ids=""):
        asked = redis_facts.RedisFactsQuery("spring:session", test_session_ids)
        result = self.run(
            *call_of(redis_facts.main, self.paths.redis_layout, self.paths.redis_app, asked)
        )
        assert result.succeeded, result.lines
        return role_facts(RedisFacts, *result.lines)

    def file(self, name):
        return Path(getattr(self.paths, name))

    def write(self, name, text):
        self.machine.files.write(getattr(self.paths, name), text)

    def ask(self, *command):
        return self.host.redis().ask(*command)

    def restart(self):
        self.systemd.stop(REDIS)
        self.systemd.start(REDIS)
        # Redis answers INFO while it still loads its data, but no PING.
        assert self.machine.clock.wait_for(lambda: self.host.redis().attempt("PING") == "PONG", 20)

    def restarts(self, unit=REDIS):
        return self.systemd.calls.count(f"restart {unit}")

    def adopt(self, redis):
        """Make a `local_redis` this host's Redis."""
        self.write("redis_settings", f"port {redis.port}\n")
        self.write("redis_admin_password_file", redis.admin_password)
        self.write("redis_password_file", redis.password)
        return self


class RedisVms:
    """The Redis hosts of a site, which the role's own calls check and configure."""

    def __init__(self, folder, count):
        addresses = [f"127.0.0.{21 + n}" for n in range(count)] if count > 1 else [LOOPBACK]
        self.all = [RedisVm(folder / f"redis{n}", each) for n, each in enumerate(addresses, 1)]
        names = ("redis_port", "redis_tls_port", "sentinel_port")
        self.settings = {name: unused_port() for name in names}

    def group(self, vm, **changes):
        kind = type("MovedSettings", (RedisSettings,), {"paths": property(lambda _: vm.paths)})
        settings = role_settings(kind, **self.settings | changes)
        return RedisGroup(settings, tuple(each.member for each in self.all), (APP1,), frozenset())

    def _redis_run(self, vm, changes):
        return redis_run(self.group(vm, **changes), *(role_facts(RedisFacts) for _ in self.all))

    def _run(self, vm, agent_call):
        bind = f"bind {vm.member.address}"
        variables = agent_call.variables.items()
        own = {name: text.replace(f"{bind} {LOOPBACK}", bind) for name, text in variables}
        return vm.run(agent_call.script, own)

    def check(self, vm, **changes):
        result = self._run(vm, check_call(self._redis_run(vm, changes), vm.member))
        return read(RedisCheck, result.lines)

    def configure(self, vm, **changes):
        primary, secrets = self.all[0], SharedSecrets()
        if vm is not primary:
            names = ("redis_password_file", "sentinel_password_file", "redis_users")
            secrets = SharedSecrets(*(primary.file(name).read_text() for name in names))
        return self._run(vm, configure_call(self._redis_run(vm, changes), vm.member, secrets))

    def deploy(self):
        # As in a deploy, the primary is configured again once it has replicas.
        for vm in (*self.all, *self.all[:1] * (len(self.all) > 1)):
            result = self.configure(vm)
            assert result.succeeded, result.lines
        for vm in self.all:
            vm.systemd.calls.clear()


@contextmanager
def redis_vms(folder, count=1):
    vms = RedisVms(folder, count)
    try:
        yield vms
    finally:
        for vm in vms.all:
            for unit in list(vm.systemd.processes):
                vm.systemd.stop(unit, kill=True)
