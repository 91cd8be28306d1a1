"""Reads the original and current text of each nginx file that an adoption removed or changed.

An adoption is the kit's takeover of a site that was set up by hand.
"""

from os.path import dirname, join
from typing import NamedTuple

from roles.agent.adoption.nginx_files import backed_up_paths
from roles.agent.machine.machine import Machine


class AdoptionFolder(NamedTuple):
    """The folder in which the adoption has saved the original nginx files."""

    adopted: str


class OldFiles(NamedTuple):
    """The reply: each file's original and current text, by path."""

    texts: dict[str, tuple[str, str]]


def main(machine: Machine, folder: AdoptionFolder) -> OldFiles:
    def text_of(path: str) -> str:
        # nginx's files may have any encoding. Latin-1 carries every byte through JSON unchanged.
        return (machine.files.read(path) or b"").decode("latin-1")

    texts = {}
    for path in backed_up_paths(machine, folder.adopted):
        original = f"{folder.adopted}/nginx{path}"
        if target := machine.files.link_target(original):
            original = join(dirname(path), target)
        texts[path] = text_of(original), text_of(path)
    return OldFiles(texts)
