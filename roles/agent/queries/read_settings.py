"""Reads the app's settings files, including secrets."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots.candidate import file_lines
from roles.agent.slots.layout import Layout


class SettingsQuery(NamedTuple):
    """Selects the settings to read.

    `revision` names a stored revision (a release plus its settings). An empty `revision` selects
    the last revision that passed its health checks.
    """

    revision: str


class SettingsFiles(NamedTuple):
    """The reply: a line with each file's name and base64 content."""

    lines: str


def main(machine: Machine, layout: Layout, asked: SettingsQuery) -> SettingsFiles:
    folder = f"{layout.revisions}/{asked.revision}" if asked.revision else layout.healthy
    paths = {name: f"{folder}/{name}" for name in ("environment", "properties", "unit")}
    if not asked.revision:
        # Read the installed versions of these two files, so that manual edits are included. The
        # unit and the contents of files/ still come from the stored revision.
        paths |= {"environment": layout.environment_file, "properties": layout.properties_file}
    found = {name: machine.files.read(path) or b"" for name, path in paths.items()}
    for name, content in machine.files.tree(f"{folder}/files").items():
        found[f"files/{name}"] = content or b""
    return SettingsFiles(file_lines(found))
