"""Prints the original and current text of each nginx file that an adoption removed or changed.

An adoption is the kit's takeover of a site that was set up by hand.
"""

import json
from os.path import dirname, join
from typing import NamedTuple

from roles.agent.adoption.nginx_files import backed_up_paths
from roles.agent.machine.machine import Machine


class AdoptionFolder(NamedTuple):
    """The folder in which the adoption has saved the original nginx files."""

    adopted: str


def main(machine: Machine, folder: AdoptionFolder) -> None:
    for path in backed_up_paths(machine, folder.adopted):
        original = f"{folder.adopted}/nginx{path}"
        if target := machine.files.link_target(original):
            original = join(dirname(path), target)
        # nginx's files may have any encoding. Latin-1 carries every byte through JSON unchanged.
        texts = [(machine.files.read(each) or b"").decode("latin-1") for each in (original, path)]
        machine.say(f"old_file {json.dumps([path, *texts])}")
