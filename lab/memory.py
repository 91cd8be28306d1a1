"""Limit a host's memory, as on a small VM.

The kernel enforces the container's limit, a JVM reads it, and meminfo.pl shows it to all others.
"""

from pathlib import Path
from shlex import quote

PROGRAM = Path(__file__).with_name("meminfo.pl").read_text(encoding="utf-8")
UNIT = """[Unit]
Before=ssh.service
[Service]
Type=forking
ExecStart=/usr/bin/perl /usr/local/lib/meminfo.pl
ExecStartPost=/bin/mount --bind /run/meminfo /proc/meminfo
[Install]
WantedBy=multi-user.target
"""
# With cgroup v2, a JVM reads only the limit of its own service, and not the container's.
ALL_SERVICES = "/etc/systemd/system/service.d"


def showing_limit(gigabytes: int) -> str:
    """Return the command that makes a new host's programs see its memory limit."""
    return (
        f"mkdir -p {ALL_SERVICES}"
        f" && printf '[Service]\\nMemoryMax={gigabytes}G\\n' >{ALL_SERVICES}/memory.conf"
        f" && printf %s {quote(PROGRAM)} >/usr/local/lib/meminfo.pl"
        f" && printf %s {quote(UNIT)} >/etc/systemd/system/meminfo.service"
        " && systemctl enable --now --quiet meminfo"
    )


def memory_options(gigabytes: int | None) -> dict[str, str]:
    """Return Docker's options for a host with that much memory and no swap."""
    return dict.fromkeys(("mem_limit", "memswap_limit"), f"{gigabytes}g") if gigabytes else {}
