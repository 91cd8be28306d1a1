"""Control several Redis hosts of a lab: find the primary, change them, wait until healthy."""

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from tenacity import retry, retry_if_exception_type, retry_if_result, stop_after_delay, wait_fixed

from lab.commands import LAB_INVENTORY
from lab.errors import LabError
from lab.topology import PROJECT, Topology
from session_cluster.shared.cluster.paths import Paths
from tests.lab.rig import Rig

# Commands for Sentinel add its port, which overrides this one.
TLS = f"--tls --insecure --cacert {Paths.redis_certificate} -p 6380"
OPTIONS = f"$(test ! -e {Paths.redis_certificate} || echo {TLS})"
ASK = f"REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) timeout 2 redis-cli {OPTIONS}"
PRIMARY = f"{ASK} -p 26379 sentinel get-master-addr-by-name {Paths.redis_group} | head -n 1"
# After a freeze, Sentinel starts no failover for half a minute, and only one within that time.
SETTLE_SECONDS = 90


def three_redis_hosts(
    lbs: int = 1,
    servers: int = 2,
    light: bool = False,
    suite: str = "trixie",
    newer: frozenset[str] = frozenset(),
    memory_gb: int | None = None,
    bare: int = 0,
) -> Iterator[Rig]:
    """Provide a lab without a deploy; hosts in `newer` always run Debian 13."""
    counts = {"lb": lbs, "app": servers, "redis": 3}
    name = "session-test-redis"
    rig = Rig(
        Topology(name, suite, counts, light=light, newer=newer, memory_gb=memory_gb, bare=bare)
    )
    with rig.running():
        yield rig


def inventory_of_one(folder: Path, host: str) -> Path:
    """Write the lab's inventory with only one of its Redis hosts, and return its path."""
    inventory = folder / "lab.py"
    text = (PROJECT / LAB_INVENTORY).read_text(encoding="utf-8")
    inventory.write_text(
        f"import sys\nsys.path.insert(0, {str(PROJECT)!r})\n{text}\n"
        f"redis = [(name, data) for name, data in redis if name == {host!r}]\n"
    )
    return inventory


@dataclass(frozen=True)
class RedisHosts:
    """The Redis hosts of a lab."""

    rig: Rig

    def ask(self, host: str, *words: str) -> str:
        """Run a command of redis-cli on a host, and return its output."""
        return self.rig.run(host, f"{ASK} {' '.join(words)}").replace("\r", "")

    def leading(self) -> str:
        """Return the name of the primary."""
        for host in self.rig.members("redis"):
            with suppress(LabError):
                if "role:master" in self.ask(host, "info", "replication"):
                    return host
        raise LabError("no Redis leads")

    def copied(self, primary: str) -> str:
        """Return how many full copies of its data the primary has sent to replicas."""
        (line,) = re.findall(r"sync_full:\d+", self.ask(primary, "info", "stats"))
        return str(line)

    @retry(
        stop=stop_after_delay(SETTLE_SECONDS),
        wait=wait_fixed(2),
        retry=retry_if_result(lambda healthy: not healthy) | retry_if_exception_type(LabError),
    )
    def well(self) -> bool:
        """Wait until all replicas follow the primary, and all Sentinels can replace it."""
        hosts = self.rig.members("redis")
        primary = self.leading()
        sentinels = [self.ask(host, "-p", "26379", "info", "sentinel") for host in hosts]
        agreed = {self.rig.run(host, PRIMARY).strip() for host in hosts}
        replicas = self.ask(primary, "info", "replication").count("state=online")
        # Sentinels learn of replicas only every ten seconds.
        known = f"slaves={len(hosts) - 1},sentinels={len(hosts)}"
        return (
            agreed == {self.rig.address(primary)}
            and replicas == len(hosts) - 1
            and all("sentinel_tilt:0" in info and known in info for info in sentinels)
        )

    @retry(
        stop=stop_after_delay(SETTLE_SECONDS),
        wait=wait_fixed(0.2),
        retry=retry_if_result(lambda alone: not alone),
    )
    def wait_until_alone(self, host: str) -> bool:
        """Wait until a host's Sentinel has noticed that it has no majority any more."""
        return "NOQUORUM" in self.ask(
            host, "-p", "26379", "sentinel", "ckquorum", Paths.redis_group
        )

    def start_with(self, directive: str, value: str) -> None:
        """Restart each Redis with another value of a directive that it reads only at its start."""
        for host in self.rig.members("redis"):
            edit = f"sed -i 's|^{directive} .*|{directive} {value}|' {Paths.redis_settings}"
            self.rig.run(host, f"{edit} && systemctl restart redis-server")
            self.well()

    def install_packages_again(self, host: str) -> None:
        """Reinstall Redis's packages, as an upgrade does."""
        install = "DEBIAN_FRONTEND=noninteractive apt-get install -yq --reinstall"
        self.rig.run(host, f"{install} redis-tools redis-server redis-sentinel")
