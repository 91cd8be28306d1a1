"""Describes how a rollout affects visitors: delayed requests, and moved or lost sessions.

The lines are part of the plan that the user sees before the rollout.
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence

from roles.engine.command import Command
from session_cluster.rollout.current_plan import rehearsed_slots
from session_cluster.rollout.goals import may_end_sessions, sessions_to_rehearse
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.advice import stop_draining_command
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.logins import may_have_logins_outside
from session_cluster.rollout.plan.losses import stranded_visitors
from session_cluster.rollout.plan.model import IN_REDIS, Method, Plan, Site, Slot, keys_of, listed
from session_cluster.rollout.possible_waits import PossibleWait
from session_cluster.rollout.routing import longest_linger
from session_cluster.shared.catalog import DRAIN
from session_cluster.shared.cluster.journey import may_prove_login
from session_cluster.shared.cluster.settings import Settings

NONE_ENDS, NO_OTHERS_END = "None will end.", "No others will end."
OTHERS_STAY = " Sessions that can't move will stay with the old JVM."
USE_LOGIN_JOURNEY = (
    "To give them each release at the cutover, set a journey that logs in, and whose last step "
    "`shows` content that needs the login: `session-cluster docs journey`."
)
USE_CHECK = "`session-cluster check` tests what the journey stores."


def waits(plan: Plan, possible: Iterable[PossibleWait]) -> Iterator[str]:
    starts = sum(step.action is Action.START for step in plan.steps)
    if plan.slots(Action.SUSPEND) and starts > 1:
        yield f"Requests for {listed(plan.held)} wait once, for up to {starts} starts in a row."
    elif plan.held:
        yield f"Requests for {listed(plan.held)} wait for one restart, or two if it fails."
    for each in possible:
        yield f"If {each.condition}, requests for {listed(each.slots)} wait for a restart."
    for slot in plan.cut_off:
        because = f", because {slot.sessions.reason_to_stay}" if slot.sessions.unmovable else ""
        yield (
            f"Stops {slot}, and {slot.sessions.staying} visitors wait for that. Their sessions "
            f"are still there{because}. {Limit.LONG_DRAINING}"
        )


def sessions(
    settings: Settings, command: Command, site: Site, plan: Plan, other_losses: Sequence[str]
) -> list[str]:
    """Return the plan's lines about sessions.

    `other_losses` are sentences about sessions that end for reasons outside the rollout's steps.
    """
    risks = [*_in_restarts(site, plan), *_when_leaving_redis(site, plan), *other_losses]
    if slots := _may_fail_to_load(site, plan, may_end_sessions(settings, command)):
        risks.append(
            f"If the release can't load the sessions on {listed(slots)}, they end. "
            f"{Limit.END_IN_RESTART}"
        )
    if plan.evicted:
        cause = "" if command.rolls_back else ", because of allow_session_loss"
        risks.append(f"Those that can't move will end{cause}.")
    if command.rolls_back and any(slot.loads_exported for slot in plan.slots(Action.START)):
        risks.append(
            "Any that can't leave Redis, or that the release can't load, will end. "
            f"{Limit.CANNOT_MOVE}"
        )
    if command.installs_jar and (slots := _leaving_redis_in_place(site, plan)):
        risks.append(
            f"If the run has to roll back, the sessions on {listed(slots)} end unless all of them "
            f"can be stored in Redis. {Limit.END_IN_RESTART}"
        )
    lines = [
        *_in_redis(settings, command, site, plan),
        *_handovers(command, site, plan),
        *_logins_outside(plan),
        *_moves_into_redis(site, plan),
        *_moves_out_of_redis(site, plan),
        *_reasons_to_stay_in_redis(site),
        *risks,
        *_draining(settings, plan),
    ]
    if command is DRAIN and any(slot.sessions.unsaveable is None for slot in plan.unmoved):
        lines.append(f"To end them now, run {stop_draining_command(settings.session_profile)}.")
    if plan.losses:
        counts = (f"{count or 'an unknown number'} {where}" for where, count in plan.losses.items())
        has_tokens = any(s.sessions.with_tokens and s.place in plan.losses for s in site.slots)
        fate = "end or lose their OAuth2 tokens" if has_tokens else "end"
        return [*lines, f"Sessions that {fate}: {', '.join(counts)}. {Limit.END}"]
    if any(slot.sessions.unchecked for slot in plan.held):
        return lines
    if risks:
        return [*lines, NO_OTHERS_END]
    return [*lines, NONE_ENDS] if lines[1:] else [" ".join([*lines, NONE_ENDS])]


def redis_test(plan: Plan) -> Iterator[str]:
    """Return the plan's lines about what the test before a swap to `clustered` has left open."""
    if plan.redis_fault:
        outcome = (
            "The run stops before the cutover if the new JVM uses Java's serialization. With "
            f"another serializer, these sessions can't be tested. {USE_CHECK}"
            if plan.slots(Action.TRY_REDIS)
            else "New visitors will fail if the restored release has this fault too."
        )
        yield f"Java's serialization can't store the sessions in Redis: {plan.redis_fault}."
        yield f"{outcome} {Limit.NEW_VISITORS_FAIL}"
    if plan.accepted_loss:
        yield f"Every request in `clustered` will lose a value: {plan.accepted_loss}."
        yield f"New visitors will fail unless the app refills that value. {Limit.NEW_VISITORS_FAIL}"
    untested = [s for s in plan.swapping if s.sessions.count != 0 and not s.redis_fitness.is_tested]
    if untested:
        yield (
            f"The sessions on {listed(untested)} could not be tested for Redis, so new visitors "
            f"may fail. {USE_CHECK} {Limit.UNTESTED}"
        )
    elif plan.swapping and not any(slot.redis_fitness.is_tested for slot in plan.swapping):
        yield f"The active JVMs have no session to test for Redis. {USE_CHECK} {Limit.UNTESTED}"


def by_reason(slots: Iterable[Slot], reason_of: Callable[[Slot], str]) -> dict[str, list[Slot]]:
    """Group the slots that have a reason, so that the plan prints each reason once."""
    groups: dict[str, list[Slot]] = {}
    for slot in filter(reason_of, slots):
        groups.setdefault(reason_of(slot), []).append(slot)
    return groups


def _counted(count: int | None, place: str = "") -> str:
    """Return the subject of a sentence about `count` sessions; None means an unknown number.

    Examples are "12 on app1 (blue)" and "They". The caller appends the rest of the sentence, such
    as "will stay in Redis".
    """
    if count == 0:
        return f"There are none{place} now. New ones"
    if count is None:
        return f"Those{place}" if place else "They"
    return f"{count}{place}"


def _of_slots(site: Site, slots: Collection[Slot]) -> str:
    """Describe the sessions on `slots` in a phrase such as "12 on app1 (blue)".

    The phrase names the slots only if other slots have sessions too.
    """
    running = [slot for slot in site.slots if slot.runs]
    given = [slot for slot in running if slot.key in keys_of(slots)]
    counts = [slot.sessions.count for slot in given]
    others = [slot for slot in running if slot not in given and slot.sessions.count != 0]
    place = f" on {listed(given)}" if given and others else ""
    return _counted(None if None in counts or not given else sum(filter(None, counts)), place)


def _in_redis(settings: Settings, command: Command, site: Site, plan: Plan) -> Iterator[str]:
    before, after = (
        any(slot.state == "active" and slot.profile.in_redis for slot in slots)
        for slots in (site.slots, plan.slots(Action.ACCEPT))
    )
    if before and after:
        rehearsal = ""
        if (most := sessions_to_rehearse(settings, command)) and rehearsed_slots(site, plan):
            rehearsal = f" A rehearsal tries copies of up to {most} first."
        yield f"{_counted(site.sessions_in_redis)} will stay in Redis.{rehearsal}"


def _handovers(command: Command, site: Site, plan: Plan) -> Iterator[str]:
    if sharing := plan.slots(Action.HAND_OVER):
        release = "new" if plan.methods else "active"
        if command.rolls_back:
            release = "restored"
        is_partial = all(slot.ends_unmovable for slot in sharing)
        condition = "" if is_partial else ", unless one would not work there"
        yield f"{_of_slots(site, sharing)} will move to the {release} release{condition}."
        for reason in by_reason(sharing, lambda slot: slot.sessions.reason_to_stay):
            yield f"Some can't, because {reason}."


def _logins_outside(plan: Plan) -> Iterator[str]:
    if bypassed := plan.slots(Action.TRY_LOGIN):
        yield (
            f"There are none in the memory of {listed(bypassed)}. If a test login from there works "
            f"on the {'new' if plan.methods else 'active'} release, all visitors get that release "
            "at the cutover. Otherwise they drain."
        )


def _moves_into_redis(site: Site, plan: Plan) -> Iterator[str]:
    if moving := plan.slots(Action.MOVE):
        when = " after the watch" if plan.slots(Action.WATCH) else ""
        others = "" if plan.evicted else OTHERS_STAY
        yield (
            f"{_of_slots(site, moving)} will move into Redis{when}. Until then, a crash of their "
            f"JVM ends them.{others}"
        )
    if restarting := [slot for slot in plan.slots(Action.ACCEPT) if slot.takes_saved]:
        yield (
            f"{_of_slots(site, restarting)} will move into Redis during the restart. If Redis "
            "then fails, a rollback ends them."
        )


def _leaving_redis_in_place(site: Site, plan: Plan) -> list[Slot]:
    in_redis = keys_of(slot for slot in site.slots if slot.profile.in_redis)
    restarting = plan.methods.get(Method.IN_PLACE, [])
    return [slot for slot in restarting if slot.key in in_redis and slot.profile.saves_sessions]


def _moves_out_of_redis(site: Site, plan: Plan) -> Iterator[str]:
    if not plan.moves_out_of_redis:
        return
    when, others = " during the restart", ""
    if plan.slots(Action.MOVE_OUT):
        when = " after the watch" if plan.slots(Action.WATCH) else ""
        others = "" if plan.evicted else OTHERS_STAY
    yield (
        f"{_counted(site.sessions_in_redis)} will move from Redis into memory{when}. From then on, "
        f"a crash of their JVM ends them.{others}"
    )


def _when_leaving_redis(site: Site, plan: Plan) -> Iterator[str]:
    if plan.gives_up_redis and IN_REDIS not in plan.losses:
        yield "Redis has no sessions now. Any that begin there during this run may end."
    yield from stranded_visitors(site, plan)


def _reasons_to_stay_in_redis(site: Site) -> Iterator[str]:
    if site.reason_to_stay_in_redis:
        yield (
            f"The sessions can't move out of Redis, because {site.reason_to_stay_in_redis}. "
            f"{Limit.DRAIN_AFTER_SWAP}"
        )


def _in_restarts(site: Site, plan: Plan) -> Iterator[str]:
    held = {slot.key: slot for slot in plan.held if slot.sessions.count != 0}.values()
    for reason, group in by_reason(held, lambda slot: slot.sessions.reason_to_stay).items():
        yield (
            f"Sessions on {listed(group)} may not survive the restart, because {reason}. "
            f"{Limit.END_IN_RESTART}"
        )
    for slot in held:
        if slot.sessions.unchecked:
            yield (
                f"{slot.sessions.unchecked} of the sessions on {slot} could not be inspected. "
                f"Any that can't be saved will end. {Limit.END_IN_RESTART}"
            )


def _may_fail_to_load(site: Site, plan: Plan, may_end: bool) -> list[Slot]:
    """Return the slots whose in-memory sessions could be lost in a restart.

    A JVM saves its sessions to disk at shutdown, and loads them at startup. If the release or the
    settings change in between, the app may fail to deserialize the sessions. Where `may_decline`
    lets that start fail, the old release returns with its sessions.
    """
    with_fallback = {server.name for server in site.servers if server.drawback}
    starts = (step for step in plan.steps if step.action is Action.START and not step.is_optional)
    swapping = keys_of(slot for slot in plan.slots(Action.START) if slot.takes_saved)
    revisions = {slot.key: slot.revision for step in starts for slot in step.slots}
    slots = {
        slot.key: slot
        for slot in plan.held
        if slot.profile.saves_sessions and slot.sessions.count and slot.server not in with_fallback
        if slot.key not in swapping
        if may_end or plan.slots(Action.SUSPEND)
        if revisions.get(slot.key, slot.revision) != slot.revision
    }
    return list(slots.values())


def _draining(settings: Settings, plan: Plan) -> Iterator[str]:
    restarted = keys_of(plan.slots(Action.START))
    slots = {slot.key: slot for slot in (*plan.lingering, *plan.unmoved)}
    draining = [slot for name, slot in slots.items() if name not in restarted]
    without_sessions = list(filter(may_have_logins_outside, draining))
    groups = by_reason(draining, lambda s: s.sessions.reason_to_stay or s.redis_fitness.obstacle)
    for reason, group in groups.items():
        yield f"{listed(group)} {'drain' if group[1:] else 'drains'}, because {reason}."
    unsaved = [
        slot
        for slot in draining
        if (
            (slot.sessions.unsaveable != 0 or slot.sessions.reason_to_stay)
            and slot not in without_sessions
        )
        or slot.key in keys_of(plan.unmoved)
    ]
    if saved := [slot for slot in draining if slot not in unsaved]:
        linger = longest_linger(settings, plan)
        yield (
            f"Visitors with a session on {listed(saved)} keep their release for up to {linger}, "
            "then wait for one restart with the active one."
        )
    could_bypass = settings.handover and settings.linger is None and not plan.swapping
    if without_sessions and could_bypass and not may_prove_login(settings.journey):
        yield USE_LOGIN_JOURNEY
    if unsaved:
        yield (
            f"Sessions on {listed(unsaved)} can't move, and keep their release until they end. "
            f"{_limit_that_keeps(unsaved, plan)}"
        )


def _limit_that_keeps(slots: Collection[Slot], plan: Plan) -> Limit:
    if plan.swapping or any(slot.profile.in_redis for slot in slots):
        return Limit.DRAIN_AFTER_SWAP
    return Limit.UNKNOWN if all(slot.sessions.unsaveable is None for slot in slots) else Limit.STAY
