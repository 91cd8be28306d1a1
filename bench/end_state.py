"""A host's files, packages, services and ports after a deploy, for comparison."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from fnmatch import fnmatch
from typing import Literal

from bench.floors import as_root
from bench.measure import measure_together
from bench.site import Site

# Files that always differ between two hosts, or that only the kit needs, with the reason.
NOT_COMPARED = {
    "/etc/machine-id": "unique on each host",
    "/etc/ssh/ssh_host_*": "unique on each host",
    "/etc/*-": "backups of the user databases",
    "/etc/.pwd.lock": "created by the first change to the users",
    "/etc/ssl/certs/java/cacerts": "contains its creation time",
    "/opt/*/app.jsa": "class data archives are not reproducible",
    "/opt/*/releases/*/version": "for the kit's plan and status",
    "/etc/logrotate.d/session-cluster-*": "rotates the kit's deploy log",
    "/usr/share/*/session-cluster-outdated*": "marks the routings of earlier cutovers",
    "/etc/*/move.*": "records where an earlier swap has moved the sessions",
}
SCRIPT = r"""
folders=$(ls -d /etc /opt /usr/local /usr/share/{app_name} 2>/dev/null || true)
find $folders ! -type f -printf 'entry %y %m %u %g %p\t%l\n'
find $folders -type f -printf 'entry %y %m %u %g %p\t\n'
find $folders -type f -exec sha256sum {{}} + | sed 's/^/sum /'
dpkg-query --show --showformat='also package ${{Package}} ${{Version}}\n'
systemctl list-unit-files --state=enabled --no-legend | awk '{{ print "also enabled", $1 }}'
# Docker's resolver listens on a random port.
ss -Hltn | awk '!/ 127\.0\.0\.11:/ {{ print "also port", $4 }}'
"""
KINDS: Mapping[str, Literal["file", "folder", "link"]] = {"f": "file", "d": "folder", "l": "link"}


@dataclass(frozen=True)
class Entry:
    """A file, folder or link; `content` is the file's checksum or the link's target."""

    kind: Literal["file", "folder", "link"]
    mode: str
    owner: str
    group: str
    content: str = ""

    def __str__(self) -> str:
        """Return a short description."""
        end = f" {self.content[:12]}" if self.content else ""
        return f"{self.kind} {self.mode} {self.owner}:{self.group}{end}"


@dataclass(frozen=True)
class EndState:
    """A host's files, folders and links by path; `also` has its packages, services and ports."""

    entries: Mapping[str, Entry]
    also: frozenset[str]


def read_end_states(site: Site) -> dict[str, EndState]:
    """Return the state of every host by its name."""
    members = site.target.cluster.members
    script = SCRIPT.format(app_name=site.target.cluster.settings.app_name)
    output = measure_together([as_root(site, member, script) for member in members]).outputs
    return {member.name: parse(text) for member, text in zip(members, output, strict=True)}


def parse(output: str) -> EndState:
    """Parse the script's output."""
    sums = {path: content for content, path in re.findall(r"^sum (\S+)  (.+)$", output, re.M)}
    found = re.findall(r"^entry ([fdl]) (\d+) (\S+) (\S+) ([^\t]+)\t(.*)$", output, re.M)
    entries = {
        path: Entry(KINDS[kind], mode, owner, group, sums.get(path, target))
        for kind, mode, owner, group, path, target in found
    }
    return EndState(entries, frozenset(re.findall(r"^also (.+)$", output, re.M)))


def differences(kit: Mapping[str, EndState], other: Mapping[str, EndState]) -> list[str]:
    """Return one line for each difference between the kit's hosts and Ansible's."""
    return [line for name in kit for line in _differences(name, kit[name], other[name])]


def _differences(name: str, kit: EndState, other: EndState) -> Iterator[str]:
    for path in sorted({*kit.entries, *other.entries}):
        ours, theirs = kit.entries.get(path), other.entries.get(path)
        if ours != theirs and not any(fnmatch(path, pattern) for pattern in NOT_COMPARED):
            yield (
                f"{name}: {path} is {ours or 'missing'} with the kit, "
                f"{theirs or 'missing'} with Ansible"
            )
    for line in sorted(kit.also ^ other.also):
        yield f"{name}: {line} only with {'the kit' if line in kit.also else 'Ansible'}"
