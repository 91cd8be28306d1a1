"""Records the HTTP statuses of the site's start pages, such as /, on a load balancer.

The `status` command and the next deploy compare the pages' responses with this record.
"""

from typing import NamedTuple

from roles.agent.entrance.start_pages import RECORD
from roles.agent.machine.machine import Machine


class StartPageRecord(NamedTuple):
    """The app's state folder, and the record's text."""

    state: str
    start_pages: str


def main(machine: Machine, record: StartPageRecord) -> None:
    machine.files.write(f"{record.state}/{RECORD}", f"{record.start_pages}\n")
