"""Run the real hold service on the files of a folder, as systemd does."""

import os
import signal
import subprocess
from contextlib import contextmanager, suppress
from pathlib import Path

from roles.engine.agent import PYTHON
from roles.lb.files import hold_program


def is_running(process: int) -> bool:
    with suppress(OSError):
        return bool(Path(f"/proc/{process}/cmdline").read_bytes())
    return False


def questions(folder: Path) -> int:
    """Return the number of nginx's open connections to the folder's hold services."""
    sockets = (line.split() for line in Path("/proc/net/unix").read_text().splitlines())
    return sum(each[-1].startswith(f"{folder}/hold") and each[5] != "01" for each in sockets)


@contextmanager
def hold_service(folder: Path):
    """Start it and yield its process."""
    names = {"hold_socket": "hold", "hold_pid_file": "hold.pid"}
    names |= {"upstream_file": "upstream.conf", "announced_file": "announced", "lock_file": "lock"}
    names |= {"nginx_temp_folder": "proxy", "full_disk_marker": "disk-is-full"}
    paths = {name: f"{folder}/{file}" for name, file in names.items()}
    (folder / "hold.py").write_text(hold_program(paths, 60))
    command = [*PYTHON.split(), folder / "hold.py", "services.hold"]
    subprocess.run(command, check=True, env={})
    process = int((folder / "hold.pid").read_text())
    try:
        yield process
    finally:
        if is_running(process):
            os.kill(process, signal.SIGTERM)
