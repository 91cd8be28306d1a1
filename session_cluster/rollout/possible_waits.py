"""Finds the restarts that a rollout adds if a step fails, so that the plan can announce them.

Each case is planned like the rollout itself, so the plan names a wait only where it can happen.
"""

from collections.abc import Iterator
from dataclasses import dataclass, replace

from session_cluster.rollout.goals import recovery_goal
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.model import Goal, Method, Plan, Site, Slot, keys_of, listed
from session_cluster.rollout.plan.planner import plan_rollout


@dataclass(frozen=True)
class PossibleWait:
    """Requests for `slots` wait for a restart under a `condition`, which completes "If …"."""

    condition: str
    slots: tuple[Slot, ...]


def waiting_slots(plan: Plan) -> list[Slot]:
    """Return the held slots, except for draining ones that no visitor has a session on."""
    return [
        slot
        for slot in plan.held
        if slot.state == "active" or slot.profile.in_redis or slot.sessions.count != 0
    ]


def possible_waits(site: Site, goal: Goal, plan: Plan) -> list[PossibleWait]:
    cases = (
        *_after_refusals(site, goal, plan),
        *_without_second_jvm(site, goal, plan),
        *_after_harmful_migration(site, goal, plan),
        *_in_rollback(goal, plan),
    )
    waits = []
    for condition, slots in cases:
        if added := {slot.key: slot for slot in slots if slot.key not in keys_of(plan.held)}:
            waits.append(PossibleWait(condition, tuple(added.values())))
    return waits


def _after_refusals(site: Site, goal: Goal, plan: Plan) -> Iterator[tuple[str, list[Slot]]]:
    for step in (step for step in plan.steps if step.action.has(Trait.REFUSABLE)):
        other = plan_rollout(site, goal.after_refusal(step.action, keys_of(step.slots)))
        # Only an eviction goes on if the refusal would end more sessions.
        if other.losses.keys() <= plan.losses.keys() or any(map(goal.evicts, step.slots)):
            yield f"the sessions on {listed(step.slots)} can't move", waiting_slots(other)


def _without_second_jvm(site: Site, goal: Goal, plan: Plan) -> Iterator[tuple[str, list[Slot]]]:
    blue_green = {slot.server for slot in plan.methods.get(Method.BLUE_GREEN, [])}
    if not (untried := [s for s in site.servers if s.name in blue_green and s.may_fall_back]):
        return
    servers = (replace(s, obstacle="a conflict") if s in untried else s for s in site.servers)
    other = plan_rollout(replace(site, servers=tuple(servers)), goal)
    if not other.refusal:
        yield "a second JVM can't run next to the first", waiting_slots(other)


def _after_harmful_migration(
    site: Site, goal: Goal, plan: Plan
) -> Iterator[tuple[str, list[Slot]]]:
    if plan.slots(Action.RECHECK):
        other = plan_rollout(site, replace(goal, migrates="breaking"))
        yield "the running release fails after the migration", other.held


def _in_rollback(goal: Goal, plan: Plan) -> Iterator[tuple[str, list[Slot]]]:
    if goal.draining != "keep":
        return
    held = []
    for site in plan.rollback_points:
        active = {slot.server: slot.revision for slot in site.slots if slot.state == "active"}
        updated = (old for old in plan.replaced if active.get(old.server) != old.revision)
        if previous := {old.server: (old.revision, old.profile) for old in updated}:
            # Redis may have more sessions by then, which can change the slot that restarts.
            for later in (site, replace(site, sessions_in_redis=None)):
                held += plan_rollout(later, recovery_goal(goal, previous)).held
    yield "the run has to roll back", held
