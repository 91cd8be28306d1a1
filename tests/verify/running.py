"""Reads which JVMs an app server runs, and which release and JARs the active one has open."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import PurePosixPath

from roles.app.artifact import JAR, WAR
from roles.engine.member import Member
from session_cluster.verify.target import Target

# Prints the installed release, its checksums, and the checksum of each JAR that the JVM has open.
# It reads them through the JVM's file descriptors, because a file may have been replaced since.
SCRIPT = """
pid=$(systemctl show -p MainPID --value {unit})
echo "installed $(readlink {current})"
sed 's/^/listed /' {current}/SHA256SUMS
for fd in /proc/$pid/fd/*; do
    case $(readlink "$fd") in
    {releases}/*.[jw]ar*) echo "open $(sha256sum <"$fd" | cut -d' ' -f1)  $(readlink "$fd")" ;;
    esac
done
"""


@dataclass(frozen=True)
class RunningRelease:
    """The installed and the running release, and the checksums of their files by path.

    `listed` has the checksums from the installed SHA256SUMS, and `opened` the checksums of the JARs
    that the JVM has open. `running` is the release of the app's open JAR or WAR, or "" if neither
    is open.
    """

    installed: str
    running: str
    listed: Mapping[str, str]
    opened: Mapping[str, str]

    @property
    def strangers(self) -> list[str]:
        """Return the JARs that the JVM has open, but that differ from the installed release."""
        return [path for path, checksum in self.opened.items() if self.listed.get(path) != checksum]


def read_running(target: Target, server: Member) -> RunningRelease:
    """Read which release runs on a server."""
    paths = target.paths
    script = SCRIPT.format(unit=paths.active_unit, current=paths.current, releases=paths.releases)
    return parse_running(target.host(server).run(script).stdout, paths.releases)


def parse_running(text: str, releases: str) -> RunningRelease:
    """Parse the output of the script; the returned paths are relative to the release."""
    installed = running = ""
    listed: dict[str, str] = {}
    opened: dict[str, str] = {}
    for line in text.splitlines():
        kind, _, rest = line.partition(" ")
        checksum, _, path = rest.partition("  ")
        if kind == "installed":
            installed = PurePosixPath(rest).name
        elif kind == "listed":
            listed[path.removeprefix("./")] = checksum
        else:
            # Also compare files that were deleted or replaced after the JVM opened them.
            path = path.removesuffix(" (deleted)").removeprefix(f"{releases}/")
            release, _, name = path.partition("/")
            if name in (JAR, WAR):
                running = release
            opened[name] = checksum
    return RunningRelease(installed, running, listed, opened)


@dataclass(frozen=True)
class Jvms:
    """The process IDs of the app's JVMs and of its units, and the folders of unchecked slots."""

    running: list[str]
    supervised: list[str]
    unfinished: list[str]


def read_jvms(target: Target, server: Member) -> Jvms:
    host, paths = target.host(server), target.paths
    units = " ".join(paths.app_units)
    supervised = host.check_output(f"systemctl show -p MainPID --value {units}").split()
    # Hosts in format 2, the layout of a previous kit version, run a second JVM in the app's unit.
    supervised += host.run(f"sed -n s/^old_process=//p {paths.state}/old-instance").stdout.split()
    # Find the JVMs by command line, because the app's user may run other apps too.
    running = host.run(f"pgrep -f -- '[-]Dsession-cluster.port=.* @{paths.home}/'").stdout.split()
    unfinished = host.run(f"ls -d {paths.slots}/*/candidate").stdout.split()
    return Jvms(running, supervised, unfinished)
