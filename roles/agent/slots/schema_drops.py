"""The drops of the database's schema that the library allows a revision (library/README.md).

A candidate's file `drops` has the IDs that its run allows. Once the candidate has passed the health
checks, the file has only the drops that its JVM has reported. So an allowance outlasts a reboot,
but not the revision.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass

from roles.agent.machine.files import Files, as_text
from roles.agent.slots.description import MOST_BYTES, has_library
from roles.agent.slots.slot import HostSlot

ANY = "*"
# The app could write anything into the report and the log, so only printable text is accepted.
REPORTED = re.compile(r"^([a-f][0-9a-f]{5}) (start|stop) ([!-~]+)\n", re.MULTILINE)
REFUSAL = r"session-cluster: refuses to start: ([\w -~]{1,2000})"


@dataclass(frozen=True)
class ReportedDrop:
    """`id` accepts the drop. `setting` is its property, such as hibernate.hbm2ddl.auto=create."""

    id: str
    at_stop: bool
    setting: str


def allow_drops(files: Files, folder: str, ids: Iterable[str]) -> None:
    files.write(f"{folder}/drops", "".join(f"{each}\n" for each in ids))


def is_guarded(files: Files, folder: str) -> bool:
    """Return whether a library with the guard has started a revision, or is about to."""
    return files.exists(f"{folder}/drops")


def allowed_drops(files: Files, slot: HostSlot) -> str:
    """Return the value of SLOT_ACCEPTED.

    Earlier kits didn't store what the operator had accepted. Their revisions have already run, and
    must start again after a reboot or a failed deploy.
    """
    if not is_guarded(files, slot.files):
        return ANY
    lines = files.text(f"{slot.files}/drops").splitlines()
    return ",".join(dict.fromkeys(line.partition(" ")[0] for line in lines))


def store_reported_drops(files: Files, candidate: HostSlot) -> None:
    path = f"{candidate.files}/drops"
    if has_library(files, candidate):
        report = as_text(files.read_untrusted(candidate.runtime("/drops"), MOST_BYTES))
        files.write(path, "".join(line[0] for line in REPORTED.finditer(report)))
    else:
        files.remove(path)


def stored_drops(files: Files, slot: HostSlot) -> tuple[ReportedDrop, ...]:
    lines = REPORTED.findall(files.text(f"{slot.files}/drops"))
    return tuple(ReportedDrop(each, when == "stop", setting) for each, when, setting in lines)


def refusal_in(log: str) -> str:
    """Return why the library has stopped a JVM, with the ways out; "" if it hasn't."""
    found = re.search(REFUSAL, log)
    return found[1] if found else ""
