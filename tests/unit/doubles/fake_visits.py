"""Fake health checks with test visitors, which replace `Visits` in roles/roll/visits.py."""

from typing import Self

from roles.engine.member import Member
from roles.roll.visitor_sessions import Forgotten
from roles.run.run import Run


class FakeVisits:
    """Test visitors that record the calls; `finds` is the failed gate with its error, if any."""

    def __init__(self) -> None:
        self.finds: str | None = None
        self.calls: list[str] = []
        self.said = ["it is slow"]

    def of(self, run: Run, member: Member, port: int | None = None) -> Self:
        """Replace the constructor of `Visits`."""
        self.member = member
        return self

    def write_probe(self) -> None:
        self.calls.append("write_probe")

    def failed_gate(self, keeps_in_redis: bool) -> str | None:
        self.calls.append(f"failed_gate {keeps_in_redis}")
        return self.finds

    def warm_up_again(self) -> None:
        self.calls.append("warm_up_again")

    def forget(self) -> Forgotten:
        self.calls.append("forget")
        return Forgotten()
