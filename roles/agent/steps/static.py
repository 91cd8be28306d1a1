"""Prepares a version of the static files; the next reload of nginx may switch to it.

In its folder:

files/   what nginx serves
hashed   the names of its own files that contain a hash, each ended by NUL
"""

from os.path import dirname
from typing import NamedTuple

from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine


class Versions(NamedTuple):
    """The new `version` in the archive `incoming`, the one that is `served`, and others to keep."""

    state: str
    static_releases: str
    incoming: str
    sha256: str
    version: str
    served: str
    kept: str


def main(machine: Machine, versions: Versions) -> None:
    files, root = machine.files, versions.static_releases
    new, served = f"{root}/{versions.version}", f"{root}/{versions.served}"
    files.make_folder(root)
    try:
        if not files.exists(new):
            _unpack(machine, versions, new)
    finally:
        uploads = (name for name in files.names(versions.state) if name.startswith("static-"))
        files.remove(*(f"{versions.state}/{name}" for name in uploads))
    # A page that was loaded before the cutover asks for its assets after it, and with several
    # load balancers a new page may ask one that has not yet switched.
    if versions.served and files.exists(served):
        _lend_assets(files, served, new)
        _lend_assets(files, new, served)
    for name in set(files.names(root)) - {
        versions.version,
        versions.served,
        *versions.kept.split(),
    }:
        # Renamed first, so that an interrupted run leaves no partial version.
        files.remove(f"{root}/.old")
        if files.exists(f"{root}/{name}"):
            files.move(f"{root}/{name}", f"{root}/.old")
    files.remove(f"{root}/.old")


def _unpack(machine: Machine, versions: Versions, folder: str) -> None:
    commands, unpacked = machine.commands, f"{versions.static_releases}/.unpacking"
    if commands.sha256(versions.incoming) != versions.sha256:
        raise FailedError("The static files differ from those that were sent: run it again.")
    machine.files.remove(unpacked)
    machine.files.make_folder(unpacked, 0o700)
    # With the time of today: nginx takes files of the same time and size for the same.
    commands.require("tar", "-xzm", "--no-same-owner", "-C", unpacked, "-f", versions.incoming)
    commands.require("chmod", "-R", "u=rwX,go=rX", unpacked)
    commands.require("sync", "-f", unpacked)
    machine.files.move(unpacked, folder)


def _lend_assets(files: Files, source: str, destination: str) -> None:
    for name in files.text(f"{source}/hashed").split("\0")[:-1]:
        if not files.exists(path := f"{destination}/files/{name}"):
            files.make_folder(dirname(path))
            files.hard_link(path, f"{source}/files/{name}")
