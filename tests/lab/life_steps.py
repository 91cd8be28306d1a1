"""Chooses the steps of a site's life. The same seed always gives the same steps."""

from collections.abc import Iterator
from dataclasses import dataclass
from random import Random

SERVERS = ("app1", "app2", "app3")
WEIGHTS = {"swap": 7, "release": 4, "rollback": 4, "drain": 8, "leave": 3, "skip": 2, "return": 6}
# Beginnings of the rollout's step titles.
MOVE = "Move the sessions"
INTERRUPTIONS = ("Run the health checks", "Watch", MOVE, MOVE)
LONG_LINGER, SHORT_LINGER = "2h", "1s"


@dataclass(frozen=True)
class Step:
    """One run of the kit. `removed` servers aren't in the inventory; `without` names `skipped`."""

    action: str
    removed: tuple[str, ...] = ()
    skipped: tuple[str, ...] = ()
    is_new_release: bool = False
    in_place: bool = False
    linger: str = ""
    interrupted_at: str = ""

    def __str__(self) -> str:
        _, *details = vars(self).items()
        return " ".join([self.action, *(f"{name}={value}" for name, value in details if value)])

    @property
    def absent(self) -> tuple[str, ...]:
        return *self.removed, *self.skipped

    @property
    def present(self) -> list[str]:
        return [name for name in SERVERS if name not in self.absent]


def life_steps(seed: int, count: int) -> Iterator[Step]:
    random, step = Random(seed), Step("deploy")
    for _ in range(count):
        step = _step_after(step, random)
        yield step


def _action_after(last: Step, random: Random) -> str:
    if last.interrupted_at:
        # The operator finishes the swap, or takes it back.
        return random.choice(("deploy", "swap"))
    can_spare_server = len(last.present) > 1
    is_possible = {
        "rollback": last.action in ("release", "swap"),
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
    elif action == "swap" and not in_place and random.random() < 0.5:
        interrupted_at = random.choice(INTERRUPTIONS)
    may_release = action not in ("rollback", "drain", "deploy")
    is_new_release = action == "release" or (may_release and random.random() < 0.3)
    # The draining JVM's release shows when a linger has ended.
    is_new_release |= linger == SHORT_LINGER
    return Step(action, removed, skipped, is_new_release, in_place, linger, interrupted_at)
