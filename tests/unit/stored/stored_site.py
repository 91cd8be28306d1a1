"""Opens a sample site (tests/samples/README.md) with this version of the kit."""

import shlex
import subprocess
from dataclasses import replace

from roles.engine.member import InventoryHost
from session_cluster.shared.cluster.cluster import build_cluster
from session_cluster.shared.cluster.facts import parse_facts
from session_cluster.shared.run.gathering import FACTS_SCRIPT, fact_variables
from tests.samples.sites import APP, SESSION_SUMS
from tests.unit.doubles.examples import defaults
from tests.unit.doubles.held_lock import HELD
from tests.unit.doubles.sandboxed_host import SandboxedHost

# Starts Redis and Sentinel with the stored files, and Redis with the stored command line.
START_REDIS = """
drop_in=/etc/systemd/system/redis-server.service.d/session-cluster.conf
command=$(sed -n 's/^ExecStart=\\(.\\)/\\1/p' $drop_in)
(set -f && exec ${command:-redis-server /etc/redis/redis.conf} --daemonize no) >&2 &
redis=$!
await_log() { until grep -qs "$1" /var/log/redis/$2.log; do kill -0 $! || exit; sleep 0.02; done; }
await_log 'Ready to accept' redis-server
if [ -e /etc/redis/sentinel.password ]; then
    redis-server /etc/redis/sentinel.conf --sentinel >&2 &
    await_log +monitor redis-sentinel
fi
"""
STOP_REDIS = "kill -9 $redis; rm /var/log/redis/*"


class StoredSite:
    """Has the hosts lb1, app1 and redis1. Any other Redis host is unreachable."""

    def __init__(self, sample, folder):
        self.sample, self.observed, self._folder = sample, sample.observed, folder
        settings = defaults(app_name=APP, **sample.settings)
        self.cluster = build_cluster(
            InventoryHost(name, (name[:-1],), settings | {"address": address})
            for name, address in self.observed["addresses"].items()
        )
        self.paths = self.cluster.settings.paths
        self.redis_group = replace(self.cluster.redis_group, without={"redis2", "redis3"})

    def host(self, name):
        root = self._folder / name
        if not root.exists():
            root.mkdir()
            archive = self.sample.folder / f"{name}.tar.gz"
            subprocess.run(["tar", "-xpf", archive, "--no-same-owner", "-C", root], check=True)
        host = SandboxedHost(root, APP, self.observed["addresses"][name])
        if name == "redis1":
            host.start, host.stop = START_REDIS, STOP_REDIS
        return host

    def run(self, name, script, variables=()):
        """Run a script, as a run that holds the deploy lock does."""
        host = self.host(name)
        host.path(self.paths.state).mkdir(exist_ok=True)
        host.path(self.paths.lock_file).write_text(HELD.text() + "\n")
        locked = {"lock_id": HELD.id, "busy_timeout": "5"}
        return host.run(script, {**self.paths.variables, **dict(variables), **locked})

    def facts(self, name):
        result = self.run(
            name, FACTS_SCRIPT, fact_variables(self.cluster, self.cluster.member(name))
        )
        assert result.succeeded, result.lines
        return parse_facts(result.lines)

    def ask_redis(self, *command):
        tls = "--tls --insecure -p 6380" if self.cluster.settings.redis_tls else ""
        login = f"REDISCLI_AUTH=$(cat {self.paths.redis_admin_password_file})"
        return self.host("redis1").shell(f"{login} redis-cli {tls} {shlex.join(command)}").lines

    def sessions(self):
        return sorted(filter(None, self.ask_redis("eval", SESSION_SUMS, "0")))
