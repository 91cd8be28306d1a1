"""Reads the results of the `verify` command from its JUnit file."""

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

from roles.engine.errors import RefusedError

# The name of the JUnit property that holds a finding: a sentence about what a check has observed.
FINDING_PROPERTY = "saw"


@dataclass(frozen=True)
class VerificationCheck:
    """The result of one check. `failure` is the error message, or "" if the check passed."""

    name: str
    failure: str = ""


@dataclass(frozen=True)
class Verification:
    """The checks that ran, their findings as sentences, and the names of the skipped checks."""

    checks: Sequence[VerificationCheck]
    seen: Sequence[str]
    skipped: Sequence[str] = ()

    @property
    def failed(self) -> list[VerificationCheck]:
        return [check for check in self.checks if check.failure]


def read_verification(file: Path, command: str) -> Verification:
    """Read a report.

    Raises RefusedError if the file can't be read. The error tells the user to run `command`, which
    writes the report.
    """
    try:
        report = ElementTree.parse(file)
    except (OSError, ElementTree.ParseError) as error:
        raise RefusedError(
            f"Can't read the verification's report ({error}). Create it first: {command}"
        ) from None
    cases = list(report.iter("testcase"))
    ran = [case for case in cases if case.find("skipped") is None]
    return Verification(
        checks=[VerificationCheck(_name(case), _failure(case)) for case in ran],
        seen=[
            each.get("value", "")
            for each in report.iter("property")
            if each.get("name") == FINDING_PROPERTY
        ],
        skipped=[_name(case) for case in cases if case not in ran],
    )


def _name(case: ElementTree.Element) -> str:
    name, _, host = case.get("name", "").removeprefix("test_").partition("[")
    return f"{host.rstrip(']')}: {name.replace('_', ' ')}".removeprefix(": ")


def _failure(case: ElementTree.Element) -> str:
    failures = [*case.findall("failure"), *case.findall("error")]
    return "\n".join(each.get("message") or "failed" for each in failures)
