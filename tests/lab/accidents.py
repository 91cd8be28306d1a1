"""Things that happen to a lab's hosts without the kit: a late network, a busy apt, an update."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from tests.lab.host_faults import wait_until_running
from tests.lab.operating import meanwhile
from tests.lab.rig import APP, Rig, wait_until

# Long after systemd's default limit of five starts would have stopped the retries.
LATE_SECONDS = 8
LATE_NETWORK = {
    "/usr/local/sbin/network": f"""#!/bin/sh
case $1 in
take)
    ip -o address show dev eth0 scope global | awk '{{ print $4 }}' >/run/addresses
    ip route show default >/run/route
    ip address flush dev eth0 scope global
    ;;
give)
    sleep {LATE_SECONDS}
    while read -r address; do ip address add "$address" dev eth0; done </run/addresses
    read -r route </run/route
    ip route add $route
    ;;
esac
""",
    "/etc/systemd/system/network-take.service": """[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=/usr/local/sbin/network take
[Install]
WantedBy=sysinit.target
""",
    "/etc/systemd/system/network-give.service": """[Service]
ExecStart=/usr/local/sbin/network give
[Install]
WantedBy=multi-user.target
""",
}
APT_LOCK = "/var/lib/dpkg/lock-frontend"
# Locks a file with fcntl, like apt, until it is stopped.
HOLD_LOCK = """\
use Fcntl;
$0 = "unattended-upgr";
open(my $file, ">>", $ARGV[0]) or die;
my $lock = pack("s s x4 q q i x4", F_WRLCK, 0, 0, 0, 0);
fcntl($file, F_SETLK, $lock) or die;
sleep;
"""


def boot_with_late_network(rig: Rig, units: Mapping[str, str]) -> None:
    """Reboot hosts, which get their addresses late as with slow DHCP; wait for each one's unit."""
    boots = {host: rig.run(host, "cat /proc/1/stat | cut -d' ' -f22") for host in units}
    for host in units:
        for path, text in LATE_NETWORK.items():
            rig.run(host, f"cat >{path} <<'END'\n{text}END\nchmod 755 {path}")
        rig.run(host, "systemctl enable -q network-take network-give")
    for host in units:
        rig.container(host).exec_run("systemctl reboot", detach=True)
    for host, unit in units.items():
        wait_until_running(rig, host, unit, boots[host])
        rig.run(host, "systemctl disable -q network-take network-give")


@contextmanager
def apt_locked(rig: Rig, host: str) -> Iterator[str]:
    """Hold apt's lock like unattended-upgrades; yield the name and ID of that process."""
    hold = f"systemd-run -q --unit=holder perl -e '{HOLD_LOCK}' {APT_LOCK}"
    with meanwhile(rig, host, hold, "systemctl stop holder"):
        process = rig.run(host, "systemctl show -p MainPID --value holder").strip()
        wait_until(lambda: rig.run(host, f"grep POSIX /proc/{process}/fdinfo/*"), 30)
        yield f"unattended-upgr (process {process})"


def with_unit_options(rig: Rig, host: str, *options: str):
    """Add options to the app's service for a while."""
    folder, text = f"/etc/systemd/system/{APP}.service.d", "\n".join(["[Service]", *options])
    add = f"mkdir -p {folder} && echo '{text}' >{folder}/own.conf && systemctl daemon-reload"
    return meanwhile(rig, host, add, f"rm {folder}/own.conf && systemctl daemon-reload")


def replace_program(rig: Rig, host: str, path: str) -> None:
    """Replace a program's file while it runs, as an update of its package does."""
    rig.run(host, f'file=$(realpath {path}); cp -p "$file" "$file.new"; mv "$file.new" "$file"')
