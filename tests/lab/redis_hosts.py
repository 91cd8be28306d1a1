"""Control several Redis hosts of a lab: find the primary, change them, wait until healthy."""

import re
from collections import defaultdict
from contextlib import suppress
from dataclasses import dataclass

from tenacity import retry, retry_if_exception_type, retry_if_result, stop_after_delay, wait_fixed

from lab.errors import LabError
from session_cluster.shared.cluster.paths import Paths
from tests.lab.rig import Rig

TLS = f"--tls --insecure --cacert {Paths.redis_certificate} -p 6380"
TLS_IF_USED = f"$(test ! -e {Paths.redis_certificate} || echo {TLS})"
CLIENT = f"REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) timeout 2 redis-cli"
# Replaces the certificate with one that expires in 5 days, as if its timer had not run.
AGE_CERTIFICATE = (
    f"rm {Paths.redis_certificate} && sed 's/^certificate_days=.*/certificate_days=5/' "
    f"{Paths.redis_renewal_script} >/root/once.sh && $(sed -n 's/^ExecStart=//p' "
    f"{Paths.redis_renewal_service} | sed 's,{Paths.redis_renewal_script},/root/once.sh,')"
)
# After a freeze, Sentinel starts no failover for half a minute, and only one within that time.
SETTLE_SECONDS = 90


@dataclass(frozen=True)
class RedisHosts:
    """The Redis hosts of a lab."""

    rig: Rig
    port: int = 6379
    sentinel_port: int = 26379

    def ask(self, host: str, *words: str) -> str:
        """Run a command of redis-cli on a host, and return its output."""
        # The last port counts.
        command = f"{CLIENT} -p {self.port} {TLS_IF_USED} {' '.join(words)}"
        return self.rig.run(host, command).replace("\r", "")

    def ask_sentinel(self, host: str, command: str) -> str:
        return self.ask(host, f"-p {self.sentinel_port} {command}")

    def leading(self) -> str:
        """Return the name of the primary."""
        for host in self.rig.members("redis"):
            with suppress(LabError):
                if "role:master" in self.ask(host, "info", "replication"):
                    return host
        raise LabError("no Redis leads")

    def replicas(self) -> list[str]:
        return sorted(set(self.rig.members("redis")) - {self.leading()})

    def copied(self, primary: str) -> str:
        """Return how many full copies of its data the primary has sent to replicas."""
        (line,) = re.findall(r"sync_full:\d+", self.ask(primary, "info", "stats"))
        return str(line)

    def tied_elections(self) -> int:
        """Return the number of elections in which no two Sentinels voted for the same leader."""
        votes = defaultdict(list)
        for host in self.rig.members("redis"):
            log = self.rig.run(host, f"cat {Paths.sentinel_log}")
            for leader, epoch in re.findall(r"\+vote-for-leader (\w+) (\d+)", log):
                votes[epoch].append(leader)
        return sum(len(set(leaders)) == len(leaders) > 1 for leaders in votes.values())

    @retry(
        stop=stop_after_delay(SETTLE_SECONDS),
        wait=wait_fixed(2),
        retry=retry_if_result(lambda healthy: not healthy) | retry_if_exception_type(LabError),
    )
    def well(self) -> bool:
        """Wait until all replicas follow the primary, and all Sentinels can replace it."""
        hosts = self.rig.members("redis")
        primary = self.leading()
        sentinels = [self.ask_sentinel(host, "info sentinel") for host in hosts]
        query = f"sentinel get-master-addr-by-name {Paths.redis_group}"
        agreed = {self.ask_sentinel(host, query).partition("\n")[0] for host in hosts}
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
        return "NOQUORUM" in self.ask_sentinel(host, f"sentinel ckquorum {Paths.redis_group}")

    @retry(
        stop=stop_after_delay(SETTLE_SECONDS),
        wait=wait_fixed(0.1),
        retry=retry_if_result(lambda found: not found),
    )
    def wait_for_handover(self, primary: str) -> bool:
        """Wait until the primary has begun to hand over to a replica, for which it takes a lock."""
        locks = f'grep ":$(stat -c %i {Paths.redis_settings}) " /proc/locks || true'
        return self.rig.run(primary, locks) != ""

    def start_with(self, directive: str, value: str) -> None:
        """Restart each Redis with another value of a directive that it reads only at its start."""
        for host in self.rig.members("redis"):
            edit = f"sed -i 's|^{directive} .*|{directive} {value}|' {Paths.redis_settings}"
            self.rig.run(host, f"{edit} && systemctl restart redis-server")
            self.well()

    def age_certificate(self, host: str) -> None:
        self.rig.run(host, AGE_CERTIFICATE)

    def certificate_end(self, host: str, port: int = 6380) -> str:
        """Return when the certificate expires that a host presents at a port."""
        connect = f"openssl s_client -connect 127.0.0.1:{port} </dev/null 2>/dev/null"
        return self.rig.run(host, f"{connect} | openssl x509 -noout -enddate")
