"""Deploy to a lab only if it has changed since its last successful deploy."""

import os
from concurrent.futures import ThreadPoolExecutor

from tests.lab.rig import APP, Rig

UNITS = f"ssh nginx redis-server {APP} {APP}@blue {APP}@green"
# Prints everything that a deploy checks: the running processes, and when each file that it installs
# or reads was last changed. Locks and the JVM's temporary files change all the time.
STATE = (
    f"systemctl show -p Id -p MainPID -p ActiveState -p UnitFileState {UNITS};"
    f" find /etc /opt /usr/share/{APP} /var/lib/session-cluster /var/lib/dpkg/status"
    " ! -type d ! -path '*/lock*' -printf '%p %u %g %m %C@ %l\\n' 2>/dev/null | sort | sha256sum"
)


class Settled:
    """A lab, and the state in which its last successful deploy left it."""

    def __init__(self, rig: Rig) -> None:
        self.rig = rig
        self.data: tuple[str, ...] | None = None
        self.left: list[str] = []

    def after_a_deploy(self, *data: str) -> Rig:
        """Deploy, unless the last deploy had the same settings and nothing has changed since."""
        wanted = (*data, os.environ.get("RESTARTS", ""))
        if self.data != wanted or self._read_state() != self.left:
            self.rig.deploy_well(*data)
            self.rig.stop_draining(*data)
            self.data, self.left = wanted, self._read_state()
        return self.rig

    def after_any_deploy(self) -> Rig:
        """Deploy if nothing is deployed yet; otherwise leave the hosts as they are."""
        return self.after_a_deploy() if self.data is None else self.rig

    def _read_state(self) -> list[str]:
        names = [host.name for host in self.rig.topology.hosts]
        with ThreadPoolExecutor(len(names)) as pool:
            return list(pool.map(lambda name: self.rig.run(name, STATE), names))
