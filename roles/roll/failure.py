"""The result of a server's turn, and why a rolling restart stopped."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from itertools import groupby

from roles.app.log import masked, root_cause
from roles.roll.plan import RollPlan

OUTCOME, GATE, LOG = "outcome: ", "gate failed: ", "log:"
LOG_LINES, LINE_LENGTH = 12, 400


class Outcome(StrEnum):
    """The result of a server's turn."""

    HEALTHY = "healthy"
    # It failed, and the previous revision is available again.
    RESTORED = "restored"
    # The release can't run next to the current one on this host, so the server must restart.
    IN_PLACE = "in place"
    # It failed and stays out of rotation.
    OUT = "out"
    # The connection was lost.
    UNKNOWN = "unknown"


class Gate(StrEnum):
    """The health checks that a server must pass before it returns to the rotation, in order.

    The host itself checks start and readiness; test visitors check the others.
    """

    START = "start"
    READINESS = "readiness"
    SESSIONS = "sessions"
    SMOKE = "smoke"
    REHEARSAL = "rehearsal"


@dataclass(frozen=True)
class TurnReport:
    """A server's report of its turn; `lines` are for the user.

    `refused` means that the run lost its lock before the turn, or before its second script.
    """

    outcome: Outcome
    lines: tuple[str, ...]
    refused: bool = False

    @property
    def serves(self) -> bool:
        """Return whether the server can take requests now."""
        return self.outcome in (Outcome.HEALTHY, Outcome.RESTORED)


def read_turn(succeeded: bool, lines: Iterable[str], refused: bool = False) -> TurnReport:
    """Read the output of turn.sh, verdict.sh or start_beside.sh."""
    said = tuple(lines)
    outcome = Outcome.HEALTHY
    if not succeeded:
        words = {line.removeprefix(OUTCOME) for line in said if line.startswith(OUTCOME)}
        known = [
            each for each in (Outcome.RESTORED, Outcome.IN_PLACE, Outcome.OUT) if each in words
        ]
        outcome = known[0] if known else Outcome.UNKNOWN
    return TurnReport(outcome, said, refused=refused)


def with_root_cause(lines: Iterable[str], secrets: Collection[str]) -> Iterator[str]:
    """Replace the app's log in a script's output by its end, and the cause of its last error."""
    for is_log, group in groupby(lines, lambda line: line.startswith(LOG)):
        if not is_log:
            yield from group
            continue
        log = masked("\n".join(line[len(LOG) + 1 :] for line in group), secrets)
        yield "the last lines of its log:"
        yield from (line[:LINE_LENGTH] for line in log.splitlines()[-LOG_LINES:] if line)
        cause = root_cause(log)[:LINE_LENGTH]
        yield f"root cause: {cause}" if cause else "its log has no exception"


def failed_gate(lines: Iterable[str]) -> str | None:
    """Return the gate that a server failed, with the error; None if it reports none."""
    return next((line.removeprefix(GATE) for line in lines if line.startswith(GATE)), None)


@dataclass(frozen=True)
class RollFailure:
    """Why a roll stopped, and at which host.

    `moved` are the servers updated before, `able` those that are available now. `release_failed`
    tells whether the release or its settings may be the cause; otherwise it is nginx.
    """

    host: str
    moved: tuple[str, ...]
    what: str
    lines: tuple[str, ...]
    able: frozenset[str]
    then: str
    release_failed: bool = False

    def advice(self, unit: str, work: str) -> str:
        """Return what to do; `unit` is the app's systemd unit, `work` the kind of run."""
        log = unit if self.release_failed else "nginx"
        return (
            f"Read the log (`journalctl -u {log}` on {self.host}), fix the cause and run the "
            f"{work} again."
        )

    @property
    def reason(self) -> str:
        """The cause in one line: the failed gate with its error, if there is one."""
        return failed_gate(self.lines) or " / ".join(self.lines[-1:]) or self.what


def turn_failed(
    plan: RollPlan, turn: int, reports: Mapping[str, TurnReport], remaining: frozenset[str]
) -> RollFailure:
    """Describe the failure of one or more servers in a turn.

    `reports` has the servers that have completed the turn, `remaining` those that stayed available.
    """
    batch = [name for name in plan.turns[turn] if name in reports]
    failed = [name for name in batch if reports[name].outcome != Outcome.HEALTHY]
    alone = len(failed) == 1
    lines = [
        line for name in failed for line in (*([] if alone else [f"{name}:"]), *reports[name].lines)
    ]
    now = [
        f"{'It' if alone else name} was rolled back and is in rotation"
        if reports[name].serves
        else f"{'It' if alone else name} stays out of rotation"
        for name in failed
    ]
    return RollFailure(
        failed[0],
        (*plan.had_turn(turn), *(name for name in batch if name not in failed)),
        f"The update of {_names(failed)} failed.",
        tuple(lines),
        remaining.union(name for name in batch if reports[name].serves),
        f"{', '.join(now)}; later servers were not changed.",
        release_failed=True,
    )


def server_died(plan: RollPlan, turn: int, died: str, able: frozenset[str]) -> RollFailure:
    """Describe the failure of a server that had already been updated in this run."""
    return RollFailure(
        died,
        plan.had_turn(turn),
        f"{died} passed its health checks, but no longer responds.",
        (f"checked before the update of {_names(plan.turns[turn])}",),
        able | plan.leaving(turn),
        f"It is taken out of rotation; {_unchanged(plan, turn)}",
        release_failed=True,
    )


def too_few_left(plan: RollPlan, turn: int, able: frozenset[str]) -> RollFailure:
    """Describe why a turn can't begin: too few servers would stay available."""
    servers, lost = plan.turns[turn], sorted(plan.remaining(turn) - able)
    left = f"only {_names(sorted(able))}" if able else "no other server"
    cure = "lower rolling_keep" if able else "allow it with --data allow_downtime=true"
    if lost:
        why = f"no longer responding since this run began: {_names(lost)}"
    else:
        why = f"rolling_keep is {plan.keep}" if able else "it is the only available app server"
    return RollFailure(
        servers[0],
        plan.had_turn(turn),
        f"Did not take {_names(servers)} out of rotation: {left} would be available.",
        (why,),
        able | plan.leaving(turn),
        f"Nothing changed for visitors. Start another app server, or {cure}.",
        release_failed=True,
    )


def lb_failed(plan: RollPlan, turn: int, lb: str, remaining: frozenset[str]) -> RollFailure:
    """Describe the failure of a load balancer that couldn't load the rotation of a turn."""
    return RollFailure(
        lb,
        plan.had_turn(turn),
        f"{lb} could not load its configuration for the update of {_names(plan.turns[turn])}.",
        (),
        remaining | plan.leaving(turn),
        f"No server was taken out of rotation; {_unchanged(plan, turn)}",
    )


def _unchanged(plan: RollPlan, turn: int) -> str:
    return f"{_names(plan.turns[turn])} and later servers were not changed."


def _names(servers: Sequence[str]) -> str:
    return " and ".join(servers)
