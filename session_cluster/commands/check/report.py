"""The result of the command `session-cluster check`, as text and as JSON."""

import json
from collections.abc import Iterable
from dataclasses import KW_ONLY, asdict, dataclass, field, replace
from typing import Literal

from roles.app.log import masked
from roles.profile import Profile

Kind = Literal[
    "start", "journey", "redis", "serialization", "unsaved", "race", "size", "state", "cookie",
    "redirect", "websocket", "job", "migration", "library",
]  # fmt: skip
# The setups in which the command tests the app: a single server, then each session profile.
STAGES = ("one server", Profile.STICKY, Profile.CLUSTERED)
PASSED, FAILED, NOT_RUN = "passed", "failed", "not run"


@dataclass(frozen=True)
class Finding:
    """A problem and its solution; `place` is the line of the app's code, if it is known.

    An error breaks the site. A warning may break the site, depending on what the app does outside
    the journey (the test visitor's scripted requests).
    """

    kind: Kind
    problem: str
    fix: str
    place: str = ""
    severity: Literal["error", "warning"] = "error"


@dataclass(frozen=True)
class SessionCost:
    """The cost of a session in Redis: its size, and each request's traffic and response time."""

    bytes: int
    attributes: dict[str, int]
    redis_bytes_per_request: int
    clustered_ms: float
    sticky_ms: float | None

    @property
    def sentence(self) -> str:
        sticky = f" ({self.sticky_ms} ms in sticky)" if self.sticky_ms else ""
        return (
            f"The session has {size_text(self.bytes)}. Each request moves "
            f"{size_text(self.redis_bytes_per_request)} to and from Redis, and takes "
            f"{self.clustered_ms} ms{sticky}."
        )


@dataclass(frozen=True)
class Previous:
    """The result of `check --previous`.

    `survives` is whether the previous release works after the new migrations, or None if the check
    was inconclusive. `deploy` is the rollout method, and `plan` holds the lines that describe it.
    """

    jar: str
    survives: bool | None
    migrations: list[dict[str, str]]
    deploy: str
    plan: list[str]

    @property
    def text(self) -> str:
        answer = {
            True: "Yes, it still passes the journey.",
            False: "No, it fails the journey.",
            None: "The check was inconclusive: see the error below.",
        }[self.survives]
        none = [] if self.migrations else ["The kit sees no new migrations."]
        question = f"Does {self.jar} survive the new release's migrations?"
        return "\n    ".join([f"{question} {answer}", *none, *self.plan])


def size_text(size: int) -> str:
    return f"{size / 1e6:.1f} MB" if size >= 1e6 else f"{size / 1e3:.1f} KB"


@dataclass
class Report:
    """Each stage's result, and the findings. Values in `secrets` are masked in the findings."""

    app: str
    secrets: list[str] = field(repr=False)
    _: KW_ONLY
    stages: dict[str, str] = field(default_factory=lambda: dict.fromkeys(STAGES, NOT_RUN))
    findings: list[Finding] = field(default_factory=list)
    session: SessionCost | None = None
    previous: Previous | None = None
    seconds: float = 0

    def add(self, findings: Iterable[Finding]) -> None:
        """Add findings without duplicates, mask secrets, and sort errors before warnings."""
        for finding in findings:
            problem = masked(finding.problem, self.secrets)
            if all(problem != known.problem for known in self.findings):
                self.findings.append(replace(finding, problem=problem))
        self.findings.sort(key=lambda finding: finding.severity)

    def passes(self, strict: bool) -> bool:
        return not any(strict or finding.severity == "error" for finding in self.findings)

    def as_json(self, strict: bool) -> str:
        shown = {name: value for name, value in asdict(self).items() if name != "secrets"}
        return json.dumps({"passed": self.passes(strict), **shown}, indent=2)

    def as_text(self) -> str:
        stages = (f"{stage:<12}journey {result}" for stage, result in self.stages.items())
        parts = [self.app, "\n".join(stages), *([self.session.sentence] if self.session else [])]
        parts += [self.previous.text] if self.previous else []
        for each in self.findings:
            place = f"\n    at {each.place}" if each.place else ""
            parts.append(f"{each.severity} [{each.kind}] {each.problem}{place}\n    {each.fix}")
        errors = sum(finding.severity == "error" for finding in self.findings)
        counts = {"error": errors, "warning": len(self.findings) - errors}
        total = ", ".join(
            f"{count} {name}{'' if count == 1 else 's'}" for name, count in counts.items()
        )
        return "\n\n".join([*parts, f"{total}; it took {self.seconds:.0f} s."])
