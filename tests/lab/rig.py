"""Use a lab in tests: run commands on its hosts, visit the site, and run the kit."""

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import httpx
from tenacity import (
    Retrying,
    retry_if_exception_type,
    retry_if_not_result,
    stop_after_delay,
    wait_incrementing,
)

from lab import commands
from lab.cloud import apply_cloud
from lab.commands import LAB_INVENTORY, Outcome
from lab.lab import Lab, print_app_port
from lab.ledger.traffic import Traffic
from lab.lifecycle import bring_down, bring_up
from lab.topology import Cloud, Topology
from session_cluster.commands.deploy.rollout import ROLLOUT_STEP
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.visits.clients import trusting

# Adds the results of visitors to the report at the end, under a title.
Seen = Callable[[str, Traffic], None]
# Keeps a story's hosts after the run, and uses those that an earlier run has kept.
KEEPS_LAB = bool(os.environ.get("KEEP_LAB"))
APP = "image-studio"
# A provider's usual rules.
CLOUD = Cloud(nat=True, open_ports=(22, 80))
ROLLOUT = ROLLOUT_STEP
ACTIVE_UNIT = Paths(APP).active_unit
REDIS_ADMIN = f"REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) redis-cli"
STICKY = "session_profile=sticky"
# Enables HTTPS, with a self-signed certificate on each load balancer.
SELF_SIGNED = ("tls=self_signed", 'server_names=["studio.example"]')
# The lab's own JVM options, for tests that add others.
JAVA_OPTS = "app_java_opts=-XX:TieredStopAtLevel=1"
JAR_BOOT4 = "sample-app/target/sample-app.jar"
# Deploys Spring to hosts that are configured for light app servers.
SPRING = ("java_command=", f"app_jar={JAR_BOOT4}", "journey=[]")
DEFAULT_CPU_SHARES = 1024
# Enough for each common kind and one rare one. The lab's usual forty take half a processor.
VISITORS = 12
JAR_BOOT3 = "sample-app/target-boot3/sample-app.jar"

NOISE = ("/var/log", "/var/lib/sudo", "/var/lib/systemd", "/home/admin")
# They write files at certain times of day. A pattern matches a timer and its service.
STOP_DAILY_JOBS = "systemctl stop 'apt-daily*' 'dpkg-db-backup.*' 'logrotate.*'"
# Docker creates /.dockerenv with the container. `docker diff` would take a second of CPU time.
LIST_FILES = (
    f"find / -xdev -ignore_readdir_race {' '.join(f'-path {path} -prune -o' for path in NOISE)}"
    " -print -newercm /.dockerenv -printf 'changed %p\\n'"
)


def wait_until(condition: Callable[[], object], seconds: int = 240) -> None:
    """Wait for a condition, also on a host that is down for a while."""
    failures = retry_if_not_result(bool) | retry_if_exception_type()
    # Each look at a host takes CPU time from what the test waits for.
    pauses = wait_incrementing(start=0.5, increment=0.5, max=3)
    Retrying(retry=failures, stop=stop_after_delay(seconds), wait=pauses)(condition)


@dataclass(frozen=True)
class Rig(Lab):
    """A lab, usually with one load balancer, two app servers and one Redis host."""

    @classmethod
    def of(cls, name: str, suite: str, lbs: int = 1, servers: int = 2, **hosts: Any) -> "Rig":
        """Return the lab with that name; `hosts` are further fields of its topology."""
        return cls(Topology(name, suite, {"lb": lbs, "app": servers, "redis": 1}, **hosts))

    @contextmanager
    def running(self) -> Iterator["Rig"]:
        """Start new hosts, and remove them at the end."""
        self._remove_unless_kept()
        try:
            bring_up(self.topology)
            yield self
        finally:
            self._remove_unless_kept()

    def _remove_unless_kept(self) -> None:
        if not KEEPS_LAB:
            bring_down(self.topology)

    @contextmanager
    def in_cloud(self, cloud: Cloud) -> Iterator["Rig"]:
        """Provide the same hosts behind other rules of a provider, for a while."""
        apply_cloud(self.topology, cloud)
        try:
            yield Rig(replace(self.topology, cloud=cloud))
        finally:
            apply_cloud(self.topology, self.topology.cloud)

    @property
    def page(self) -> str:
        """Return the path of the site's first page."""
        return "/note" if self.topology.light else "/image"

    def members(self, group: str) -> list[str]:
        """Return the names of a group's hosts."""
        return [host.name for host in self.topology.hosts if host.group == group]

    def deploy(self, *data: str, **options: Any) -> Outcome:
        """Run a deploy, which may fail."""
        return commands.deploy(self.topology, *data, **options)

    def deploy_well(self, *data: str, **options: Any) -> Outcome:
        """Run a deploy, which must succeed."""
        outcome = self.deploy(*data, **options)
        # The cause is at the end, and CI systems cut long messages.
        assert outcome.exit_code == 0, "\n".join(outcome.output.splitlines()[-60:])
        return outcome

    def verify_well(self, *data: str, inventory: Path = LAB_INVENTORY, only: str = "") -> Outcome:
        """Run the verification, which must succeed; `only` selects checks like pytest's -k."""
        outcome = commands.verify(self.topology, *data, inventory=inventory, flags=["-k", only])
        assert outcome.exit_code == 0, outcome.output
        return outcome

    def client(self) -> httpx.Client:
        """Return an HTTP client for the site, with its own cookies."""
        return httpx.Client(base_url=self.url, timeout=10, verify=trusting(None))

    def started(self) -> dict[str, str]:
        """Return the main process of each app server, which changes with a restart."""
        return {
            name: self.run(name, f"systemctl show -p MainPID --value {ACTIVE_UNIT}").strip()
            for name in self.members("app")
        }

    def status(self, *flags: str, inventory: Path = LAB_INVENTORY) -> Outcome:
        """Show the status, which must succeed."""
        outcome = commands.status(self.topology, *flags, inventory=inventory)
        assert outcome.exit_code == 0, outcome.output
        return outcome

    def slots(self, name: str = "app1", app: str = APP) -> dict[str, dict[str, str]]:
        """Return the records of a server's slots by their state, with `unit` and `process`."""
        folder, found = Paths(app).slots, {}
        script = (
            f"cd {folder}; for s in blue green; do"
            " record=$(cat $s/checked/record 2>/dev/null) || continue;"
            f" echo $record unit={app}@$s process=$(systemctl show -p MainPID --value {app}@$s)"
            " state=$([ active -ef $s ] && echo active || echo draining); done"
        )
        for line in self.run(name, script).splitlines():
            record = dict(pair.removeprefix("slot_").split("=") for pair in line.split())
            found[record["state"]] = record
        return found

    def stop_draining(self, *data: str) -> None:
        """Empty the draining slots that earlier steps have left."""
        if any("draining" in self.slots(name) for name in self.members("app")):
            self.deploy_well(*data, "allow_session_loss=true", script="drain.py")

    def app_url(self, name: str) -> str:
        """Return the URL of an app server, at the port that it uses now."""
        port = self.run(name, print_app_port(Paths(APP))).strip()
        return f"http://{self.address(name)}:{port}"

    def wait_for_archive(self, name: str) -> None:
        """Wait until a server has made the class archives of its releases."""
        # Only whole names match a pattern.
        unit = f"{Paths('*').archive_unit}.service"
        # An archive has a time limit, and gets only the processor time that its host has left.
        # That is too little next to other labs, unless the host has priority over theirs.
        self.container(name).update(cpu_shares=100 * DEFAULT_CPU_SHARES)
        try:
            self.run(name, f"while systemctl is-active --quiet '{unit}'; do sleep 0.2; done")
        finally:
            self.container(name).update(cpu_shares=DEFAULT_CPU_SHARES)

    def releases(self) -> dict[str, str]:
        """Return the current release of each app server."""
        return {
            name: self.run(name, f"basename $(readlink /opt/{APP}/current)").strip()
            for name in self.members("app")
        }

    def files(self) -> dict[str, set[str]]:
        """Return each host's files except logs, and which have changed since its creation.

        This stops the distribution's daily jobs, so that they can't make the next list differ.
        """
        for name in self.members("app"):
            self.wait_for_archive(name)
        names = [host.name for host in self.topology.hosts]
        script = f"{STOP_DAILY_JOBS} && {LIST_FILES}"
        return {name: set(self.run(name, script).splitlines()) for name in names}

    def session_keys(self) -> set[str]:
        """Return the keys of the sessions in Redis."""
        return set(self.run("redis1", f"{REDIS_ADMIN} --scan --pattern 'spring:session:*'").split())

    def serves(self) -> None:
        """Check that the site answers through the load balancer."""
        with self.client() as client:
            answer = client.get(self.page)
        assert answer.status_code == 200, f"the site answers {answer.status_code}"
