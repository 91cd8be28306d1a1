"""Reports the host's available memory, and inspects and controls its processes."""

import os
import re
from collections.abc import Callable
from contextlib import suppress
from typing import NamedTuple

from roles.agent.machine.files import Files

# A query may run on the control machine, where os.O_APPEND can have another value.
LINUX_APPEND = 0o2000


class Descriptor(NamedTuple):
    """An open file of a process. `path` is the path that the process sees."""

    path: str
    inode: int
    reads: bool
    writes: bool
    appends: bool
    is_locked: bool


class Processes:
    """Access to /proc. For a process that has exited, the methods return empty values or 0."""

    def __init__(self, files: Files) -> None:
        self._files = files

    def available_mb(self) -> int:
        return self._megabytes("/proc/meminfo", "MemAvailable")

    def megabytes(self, process: int) -> int:
        """Return the memory that a process uses."""
        return self._megabytes(f"/proc/{process}/status", "VmRSS")

    def identity(self, process: int) -> str:
        """Return a name that, unlike the PID, no other process gets, even after a reboot."""
        start = self._statistics(process)[19:20]
        boot = self._files.line("/proc/sys/kernel/random/boot_id")
        return f"{boot[:8]}-{start[0]}-{process}" if start else ""

    def arguments(self, process: int) -> list[str]:
        return self._files.text(f"/proc/{process}/cmdline").split("\0")[:-1]

    def environment(self, process: int) -> dict[str, str]:
        variables = self._files.text(f"/proc/{process}/environ").split("\0")
        return dict(each.split("=", 1) for each in variables if "=" in each)

    def status(self, process: int, name: str) -> str:
        """Return the first word of a field in /proc/PID/status."""
        text = self._files.text(f"/proc/{process}/status")
        found = re.search(rf"^{name}:\s*(\S+)", text, re.MULTILINE)
        return found[1] if found else ""

    def parent(self, process: int) -> int:
        return int(self.status(process, "PPid") or 0)

    def ignores(self, process: int, signal: int) -> bool:
        return bool(int(self.status(process, "SigIgn") or "0", 16) & 1 << (signal - 1))

    def has_ended(self, process: int) -> bool:
        return self.status(process, "State") in ("", "Z")

    def is_stopped(self, process: int) -> bool:
        """Return whether a signal, rather than a debugger, has stopped a process."""
        return self._statistics(process)[:1] == ["T"]

    def ticks(self, process: int) -> int:
        """Return a counter that grows while a process uses the CPU or is paged in from swap."""
        return sum(map(int, self._statistics(process)[9:13]))

    def has_replaced_program(self, process: int) -> bool:
        return self._files.link_target(f"/proc/{process}/exe").endswith(" (deleted)")

    def open_files(self, process: int) -> list[str]:
        return list(self._files.link_targets(f"/proc/{process}/fd").values())

    def descriptors(self, process: int, is_wanted: Callable[[str], bool]) -> list[Descriptor]:
        """Return how a process has opened the files whose paths `is_wanted` accepts."""
        paths = self._files.link_targets(f"/proc/{process}/fd")
        wanted = (number for number, path in paths.items() if is_wanted(path))
        found = (self._descriptor(process, number, paths[number]) for number in wanted)
        return [each for each in found if each]

    def send(self, process: int, signal: int) -> None:
        with suppress(ProcessLookupError):
            os.kill(process, signal)

    def join_unit(self, process: int, unit: str, member: int) -> None:
        """Move a process into a unit's control groups. `member` is a PID already in that unit."""
        for line in self._files.text(f"/proc/{member}/cgroup").splitlines():
            _, controllers, group = line.split(":", 2)
            for root in (controllers.removeprefix("name="), "unified"):
                members = f"/sys/fs/cgroup/{root}{group}/cgroup.procs"
                if group.endswith(f"/{unit}") and self._files.exists(members):
                    with open(members, "w") as file:
                        file.write(str(process))

    def set_oom_score(self, process: int, score: int) -> None:
        """Set oom_score_adj. The OOM killer prefers processes with a high score."""
        with suppress(OSError), open(f"/proc/{process}/oom_score_adj", "w") as file:
            file.write(str(score))

    def _descriptor(self, process: int, number: str, path: str) -> Descriptor | None:
        details = self._files.text(f"/proc/{process}/fdinfo/{number}")
        octal_flags = re.search(r"^flags:\s*([0-7]+)", details, re.MULTILINE)
        try:
            status = self._files.status(f"/proc/{process}/fd/{number}")
        except OSError:
            # Even root may lack access to a file, for example on NFS.
            status = None
        if not (octal_flags and status):
            return None
        flags = int(octal_flags[1], 8)
        return Descriptor(
            path,
            status.inode,
            reads=not flags & os.O_WRONLY,
            writes=bool(flags & (os.O_WRONLY | os.O_RDWR)),
            appends=bool(flags & LINUX_APPEND),
            is_locked="\nlock:" in details,
        )

    def _statistics(self, process: int) -> list[str]:
        return self._files.text(f"/proc/{process}/stat").rpartition(")")[2].split()

    def _megabytes(self, path: str, name: str) -> int:
        found = re.search(rf"^{name}:\s*(\d+)", self._files.text(path), re.MULTILINE)
        return int(found[1]) // 1024 if found else 0
