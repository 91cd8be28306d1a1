"""Prints the name and base64 content of each of the app's settings files, including secrets."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots.candidate import file_lines
from roles.agent.slots.layout import Layout


class SettingsQuery(NamedTuple):
    """Selects the settings to print.

    `revision` names a stored revision (a release plus its settings). If `revision` is empty, the
    currently installed files are printed, including any manual edits.
    """

    revision: str


def main(machine: Machine, layout: Layout, asked: SettingsQuery) -> None:
    folder = f"{layout.revisions}/{asked.revision}" if asked.revision else layout.healthy
    paths = {name: f"{folder}/{name}" for name in ("environment", "properties", "unit")}
    if not asked.revision:
        paths |= {"environment": layout.environment_file, "properties": layout.properties_file}
    found = {name: machine.files.read(path) or b"" for name, path in paths.items()}
    for name, content in machine.files.tree(f"{folder}/files").items():
        found[f"files/{name}"] = content or b""
    for line in file_lines(found).splitlines():
        machine.say(f"file {line}")
