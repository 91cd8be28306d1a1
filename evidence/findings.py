"""Hold the data of a report, and convert it to JSON."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from evidence.sizes import Sized, too_large
from evidence.visit import Event, Visit
from session_cluster.verify.report import Verification

# Events without a known disturbance of the site.
CALM = (Event.NETWORKS, Event.OFFICE, Event.LOGS)


@dataclass(frozen=True)
class Findings:
    """The data of a report.

    `made` describes the machine and the time of the measurement, `hosts` the software on the hosts
    of each group. `command` creates the report again.
    """

    made: Mapping[str, object]
    hosts: Mapping[str, Mapping[str, str]]
    command: str
    visits: Sequence[Visit]
    sizes: Sequence[Sized] = ()
    verification: Verification | None = None

    @property
    def profiles(self) -> list[str]:
        """Return the profiles in the report."""
        return list(dict.fromkeys(visit.profile for visit in self.visits))

    def visit(self, profile: str, event: Event) -> Visit | None:
        """Return the visit for an event in a profile, if any."""
        found = (visit for visit in self.visits if (visit.profile, visit.event) == (profile, event))
        return next(found, None)

    def undisturbed(self, profile: str) -> list[Visit]:
        """Return the visits without a disturbance, which show the load distribution."""
        return [visit for event in CALM if (visit := self.visit(profile, event))]

    @property
    def incidents(self) -> list[Visit]:
        """Return the visits during which something happened, or may have happened."""
        return [visit for visit in self.visits if visit.event not in CALM]

    def to_json(self) -> str:
        """Return all data as JSON, including each request."""
        largest = too_large(self.sizes)
        return json.dumps(
            {
                "made": self.made,
                "hosts": self.hosts,
                "command": self.command,
                "visits": [_visit(visit) for visit in self.visits],
                "sizes": [asdict(sized) for sized in self.sizes],
                "too_large": largest and asdict(largest),
                "verification": self.verification and asdict(self.verification),
            },
            ensure_ascii=False,
        )


def _visit(visit: Visit) -> dict[str, Any]:
    totals = visit.totals
    return {
        "profile": visit.profile,
        "event": visit.event,
        "seconds": round(visit.seconds, 2),
        "visitors": visit.visitors,
        "requests": totals.requests,
        "right": round(visit.right, 5),
        "failed": totals.failed,
        "wrong": totals.wrong,
        "lost": totals.lost,
        "visitors_interrupted": visit.interrupted,
        "answers": visit.answers,
        "fairness": round(visit.fairness, 4),
        "p50": round(totals.p50, 4),
        "p99": round(totals.p99, 4),
        "phases": [asdict(phase) for phase in visit.phases],
        "each": {
            "fields": ["visitor", "ended", "seconds", "verdict", "server"],
            "requests": [
                [
                    entry.visitor,
                    round(entry.ended, 2),
                    round(entry.seconds, 4),
                    entry.verdict,
                    entry.server,
                ]
                for entry in visit.entries
            ],
        },
    }
