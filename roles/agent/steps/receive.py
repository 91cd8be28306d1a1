"""Stores a revision (a release plus its settings) that was copied from another app server."""

from typing import NamedTuple

from roles.agent.earlier_formats.first_version import convert_first_version
from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.slots.environment_file import environment_text, read_environment
from roles.agent.slots.fingerprint import write_fingerprint
from roles.agent.slots.layout import Layout


class Upload(NamedTuple):
    """An uploaded tar file with a revision, which give.sh has packed on the source server.

    `address` is this server's address, which replaces SERVER_ADDRESS in the revision's environment.
    """

    incoming: str
    sha256: str
    release: str
    revision: str
    address: str


def main(machine: Machine, layout: Layout, upload: Upload) -> None:
    files, unpacked = machine.files, f"{layout.releases}/.receiving"
    convert_first_version(files, layout)
    if machine.commands.sha256(upload.incoming) != upload.sha256:
        files.remove(upload.incoming)
        raise FailedError("The upload differs from what the other server sent: run it again.")
    files.remove(unpacked)
    files.make_folder(unpacked, 0o700)
    machine.commands.require("tar", "-x", "--no-same-owner", "-C", unpacked, "-f", upload.incoming)
    files.remove(upload.incoming)
    machine.commands.require("sync", "-f", unpacked)

    received = f"{unpacked}/{upload.revision}"
    environment = read_environment(files, f"{received}/environment")
    environment = environment.with_replaced({"SERVER_ADDRESS": upload.address})
    files.write(f"{received}/environment", environment_text(environment))
    write_fingerprint(files, received)
    release, stored = f"{layout.releases}/{upload.release}", f"{layout.revisions}/{upload.revision}"
    files.remove(release, stored)
    files.move(f"{unpacked}/{upload.release}", release)
    # Copy instead of renaming, because the state folder may be on another file system.
    files.make_folder(layout.revisions, 0o700)
    files.copy_folder(received, f"{layout.revisions}/.new")
    files.move(f"{layout.revisions}/.new", stored)
    files.remove(unpacked)
    machine.say(f"received {upload.revision} from another server")
