"""Chooses the steps of a site's life. The same seed always gives the same steps."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import cycle
from random import Random

from tests.lab.life_faults import BAD_RELEASES, FAULTS

WEIGHTS = {"swap": 10, "release": 6, "rollback": 4, "drain": 8, "leave": 3, "skip": 2, "return": 6}
# Beginnings of the rollout's step titles.
MOVE = "Move the sessions"
INTERRUPTIONS = ("Run the health checks", "Watch", MOVE, MOVE)
LONG_LINGER, SHORT_LINGER = "2h", "1s"
# The share of the releases and swaps that meet a fault.
FAULT_SHARE = 0.6
# How many steps a blue-green rollout usually has.
ROLLOUT_STEPS = {"swap": 10, "release": 7}
IN_PLACE_STEPS = 5


@dataclass(frozen=True)
class Step:
    """One run of the kit. `removed` servers aren't in the inventory; `without` names `skipped`.

    `fault` strikes `victim` when the rollout begins its step number `moment`.
    """

    action: str
    servers: tuple[str, ...]
    removed: tuple[str, ...] = ()
    skipped: tuple[str, ...] = ()
    is_new_release: bool = False
    in_place: bool = False
    linger: str = ""
    interrupted_at: str = ""
    fault: str = ""
    victim: str = ""
    moment: int = 0
    # Whether the last run has met a fault, so that this one has to heal the site.
    heals: bool = False

    def __str__(self) -> str:
        _, _, *details = vars(self).items()
        return " ".join([self.action, *(f"{name}={value}" for name, value in details if value)])

    @property
    def absent(self) -> tuple[str, ...]:
        return *self.removed, *self.skipped

    @property
    def present(self) -> list[str]:
        return [name for name in self.servers if name not in self.absent]


def life_steps(seed: int, servers: tuple[str, ...], count: int) -> Iterator[Step]:
    random, step = Random(seed), Step("deploy", servers)
    # Every kind of fault comes once before any comes again.
    faults = cycle(random.sample(FAULTS, len(FAULTS)))
    for _ in range(count):
        last, step = step, _step_after(step, random)
        is_ordinary = step.action in ("release", "swap") and not (step.interrupted_at or last.fault)
        if is_ordinary and random.random() < FAULT_SHARE:
            step = _with_fault(step, next(faults), random)
        yield step


def _with_fault(step: Step, fault: str, random: Random) -> Step:
    if fault in BAD_RELEASES:
        return replace(step, fault=fault, linger="", is_new_release=True)
    moment = random.randint(1, IN_PLACE_STEPS if step.in_place else ROLLOUT_STEPS[step.action])
    linger = "" if step.linger == SHORT_LINGER else step.linger
    victim = random.choice(step.present)
    return replace(step, fault=fault, victim=victim, moment=moment, linger=linger)


def _action_after(last: Step, random: Random) -> str:
    if last.interrupted_at or last.fault:
        # The operator finishes the change, or takes a swap back.
        return random.choice(("deploy", "swap"))
    can_spare_server = len(last.present) > 1
    is_possible = {
        "rollback": last.action in ("release", "swap") and not last.heals,
        "drain": bool(last.linger),
        "leave": can_spare_server,
        "skip": can_spare_server,
        # The site changes first, so that the server returns with an outdated state.
        "return": bool(last.absent) and last.action not in ("leave", "skip"),
    }
    actions = [action for action in WEIGHTS if is_possible.get(action, True)]
    return random.choices(actions, [WEIGHTS[action] for action in actions])[0]


def _step_after(last: Step, random: Random) -> Step:
    action, removed, skipped = _action_after(last, random), last.removed, last.skipped
    if action == "leave":
        removed += (random.choice(last.present),)
    elif action == "skip":
        skipped += (random.choice(last.present),)
    elif action == "return":
        server = random.choice(last.absent)
        removed = tuple(name for name in removed if name != server)
        skipped = tuple(name for name in skipped if name != server)
    linger = interrupted_at = ""
    in_place = action in ("release", "swap", "rollback") and random.random() < 0.25
    if action in ("release", "swap") and not in_place and random.random() < 0.35:
        linger = random.choice((LONG_LINGER, LONG_LINGER, SHORT_LINGER))
    elif action == "swap" and not in_place and not last.fault and random.random() < 0.25:
        interrupted_at = random.choice(INTERRUPTIONS)
    may_release = action not in ("rollback", "drain", "deploy")
    is_new_release = action == "release" or (may_release and random.random() < 0.3)
    # The draining JVM's release shows when a linger has ended.
    is_new_release |= linger == SHORT_LINGER
    return Step(
        action,
        last.servers,
        removed=removed,
        skipped=skipped,
        is_new_release=is_new_release,
        in_place=in_place,
        linger=linger,
        interrupted_at=interrupted_at,
        heals=bool(last.fault),
    )
