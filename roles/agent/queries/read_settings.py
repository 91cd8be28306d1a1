"""Reads the app's settings files, including secrets."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots.candidate import file_lines
from roles.agent.slots.layout import Layout


class SettingsQuery(NamedTuple):
    """Selects the settings to read.

    `revision` names a stored revision, and `slot` a slot, whose checked revision is read. If both
    are empty, the last revision that passed its health checks is read.
    """

    revision: str = ""
    slot: str = ""


class SettingsFiles(NamedTuple):
    """The reply: a line with each file's name and base64 content."""

    lines: str


def main(machine: Machine, layout: Layout, asked: SettingsQuery) -> SettingsFiles:
    folder = f"{layout.revisions}/{asked.revision}" if asked.revision else layout.healthy
    if asked.slot:
        folder = f"{layout.slots}/{asked.slot}/checked"
    paths = {name: f"{folder}/{name}" for name in ("environment", "properties", "unit")}
    if folder == layout.healthy:
        # Read the installed versions of these two files, so that manual edits are included. The
        # unit and the contents of files/ still come from the stored revision.
        paths |= {"environment": layout.environment_file, "properties": layout.properties_file}
    found = {name: machine.files.read(path) or b"" for name, path in paths.items()}
    for name, content in machine.files.tree(f"{folder}/files").items():
        found[f"files/{name}"] = content or b""
    return SettingsFiles(file_lines(found))
