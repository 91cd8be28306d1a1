"""Refuses a move of sessions that can't fit into a host's memory, disk or time limits."""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from math import ceil

from roles.agent.slots.facts import SlotFacts
from roles.agent.slots.jvm_limits import shutdown_seconds_for, stop_seconds
from roles.app.heap import heap_mb, heap_mb_with
from roles.app.spring import configured_shutdown_seconds
from roles.engine.member import Member
from roles.redis.memory import stored_sessions
from session_cluster.rollout.observing import START_MB
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.id_prefixes import ALL_PREFIXES
from session_cluster.rollout.plan.model import Plan, Site, Slot, keys_of
from session_cluster.rollout.plan.room import (
    Load,
    Move,
    Resource,
    Shortage,
    fitting_share,
    shortages,
)
from session_cluster.shared.cluster.accepting import accepting_option, difference_id
from session_cluster.shared.cluster.redis_sessions import hosts_of_store
from session_cluster.shared.run.run import Run

# What a session takes in a heap or in Redis, besides its serialized attributes.
SESSION_KB = 2
# A raised time limit should still suffice when more sessions have begun.
TIME_MARGIN = 1.25


def capacity_refusal(run: Run, site: Site, plan: Plan) -> str:
    """Return why a plan's move of sessions or its rollback wouldn't fit; "" if both would."""
    return refusal_of(moves_of(run, site, plan), run.cluster.settings.accepted_differences)


def second_jvm_obstacles(run: Run, site: Site, plan: Plan) -> dict[str, str]:
    """Return the servers that should restart in place, since two JVMs leave no room for a swap."""
    if run.cluster.settings.restarts != "auto":
        return {}
    side_by_side = [m for m in moves_of(run, site, plan) if m.in_heap.count and not m.is_in_place]
    return {
        each.move.host: f"a swap with two JVMs needs {each.needed} MB of memory, and "
        f"{each.available} MB are available"
        for each in shortages(side_by_side)
        if each.resource is Resource.MEMORY
    }


def refusal_of(moves: Sequence[Move], accepted: Collection[str]) -> str:
    found = shortages(moves)
    refused = [each for each in found if _id_of(each) not in accepted]
    if not refused:
        return ""
    is_swap = any(move.is_swap for move in moves)
    load = sum((move.in_heap for move in moves), Load())
    lines = [
        f"The {'swap' if is_swap else 'restart in place'} of {load.count} sessions "
        f"({ceil(load.mb)} MB) would not fit:",
        *(
            f"{each.move.host} needs about {each.needed} {each.resource}, and has {each.available}."
            for each in refused
        ),
    ]
    if fitting := int(load.count * fitting_share(moves)):
        lines.append(f"Deploy when the site has at most {fitting} such sessions, or:")
    lines += dict.fromkeys(_remedy(each, refused) for each in refused)
    option = accepting_option([*accepted, *map(_id_of, found)])
    lines.append(f"To try it at the risk of an outage and of lost sessions, add {option}.")
    return "\n    ".join(lines)


def _id_of(shortage: Shortage) -> str:
    move = shortage.move
    return difference_id("room", move.host, shortage.resource.name, str(move.is_swap))


def _remedy(shortage: Shortage, refused: Sequence[Shortage]) -> str:
    move, resource = shortage.move, shortage.resource
    needed = max(each.needed for each in refused if each.resource is resource)
    # The running JVM keeps the limits with which it has started.
    first = " Deploy that change first, with the current session_profile." if move.is_swap else ""
    match resource:
        case Resource.MEMORY if move.in_heap.count and _fits_in_place(move):
            return 'Set restarts = "in_place", which needs memory for only one JVM.'
        case Resource.MEMORY:
            return f"Give {move.host} more memory."
        case Resource.HEAP:
            return f"Raise app_heap_percent, or -Xmx, to give the app {needed} MB or more.{first}"
        case Resource.DISK:
            return f"Free up disk space on {move.host}."
        case Resource.STOP:
            seconds = shutdown_seconds_for(ceil(needed * TIME_MARGIN))
            setting = f'"spring.lifecycle.timeout-per-shutdown-phase": "{seconds}s"'
            return f"Raise the stop's time limit with {setting} in spring_properties.{first}"
        case Resource.WAIT:
            seconds = ceil(needed * TIME_MARGIN)
            return f"Let requests wait longer with readiness_timeout = {seconds}."


def _fits_in_place(move: Move) -> bool:
    return not shortages([replace(move, is_in_place=True)])


def moves_of(run: Run, site: Site, plan: Plan) -> list[Move]:
    """Return each host's part in the moves that a plan begins.

    A move between JVMs that already run is left out, because they continue it on their own.
    """
    moves = {move.host: move for move in _moves_of_servers(run, site, plan)}
    given = sum((move.in_heap for move in moves.values() if move.is_into_redis), Load())
    if any(move.is_swap for move in moves.values()) and not run.cluster.settings.redis_address:
        for member in run.cluster.redis:
            facts = run.facts(member)
            stored = _load(*stored_sessions(facts))
            alone = Move(host=member.name, memory_mb=facts.available_mb, disk_mb=_disk(run, member))
            if move := moves.get(member.name, alone if given.count else None):
                moves[member.name] = replace(
                    move,
                    in_redis=stored + given,
                    is_into_redis=bool(given.count),
                    memory_mb=move.memory_mb + stored.mb,
                )
    return list(moves.values())


def _moves_of_servers(run: Run, site: Site, plan: Plan) -> Iterator[Move]:
    old_slots = {slot.server: slot for slot in site.slots if slot.state == "active" and slot.runs}
    givers, exporters = (keys_of(plan.slots(each)) for each in (Action.MOVE, Action.MOVE_OUT))
    owners = (slot for step in plan.steps for slot in step.owners if slot.profile.pins_visitors)
    shares = {slot.key: len(slot.prefixes) / len(ALL_PREFIXES) for slot in owners}
    for new in plan.slots(Action.START):
        if new.state != "active" or not (old := old_slots.get(new.server)):
            continue
        move, facts = _empty_move(run, old, new), _facts_of(run, old)
        if new.profile.in_redis and (new.takes_saved or old.key in givers):
            yield replace(move, in_heap=_in_memory(facts, move), is_into_redis=True)
        elif new.loads_exported or (old.key in exporters and new.profile.saves_sessions):
            share = shares.get(new.key, len(new.prefixes) / len(ALL_PREFIXES))
            yield replace(move, in_heap=_in_redis(run, old) * share)
        elif move.is_in_place and old.profile.saves_sessions and new.profile.saves_sessions:
            yield replace(move, in_heap=_measured(facts), is_swap=False)


def _empty_move(run: Run, old: Slot, new: Slot) -> Move:
    settings, member = run.cluster.settings, run.cluster.member(old.server)
    facts, jvm = run.facts(member), _facts_of(run, old)
    jvms_mb = sum(each.mb for each in facts.slots if each.name in (old.name, new.name))
    heap = heap_mb(settings, facts.memory_mb)
    stop = stop_seconds(settings.shutdown_seconds)
    if configured_shutdown_seconds(*settings.given_properties) is None:
        # The new JVM has yet to report the app's own limit, so expect the running one's.
        stop = max(stop, stop_seconds(jvm.reported.shutdown_seconds))
    return Move(
        host=old.server,
        is_in_place=old.key == new.key,
        memory_mb=facts.available_mb + facts.archiving_mb + jvms_mb,
        disk_mb=_disk(run, member),
        old_jvm_mb=jvm.mb,
        idle_jvm_mb=jvm.start_mb or min(jvm.mb, START_MB),
        old_heap_mb=heap_mb_with(jvm.heap_options, facts.memory_mb) or heap,
        new_heap_mb=heap,
        old_stop_seconds=jvm.stop_seconds or stop,
        new_stop_seconds=stop,
        hold_seconds=settings.readiness_timeout,
    )


def _facts_of(run: Run, slot: Slot) -> SlotFacts:
    slots = run.facts(run.cluster.member(slot.server)).slots
    return next(each for each in slots if each.name == slot.name)


def _disk(run: Run, member: Member) -> int:
    return run.facts(member).free_mb["/var"]


def _load(count: int, size_in_bytes: int) -> Load:
    return Load(count, size_in_bytes / 2**20)


def _measured(jvm: SlotFacts) -> Load:
    count = jvm.sessions or 0
    return Load(count, (jvm.kilobytes + count * SESSION_KB) / 1024)


def _in_memory(jvm: SlotFacts, move: Move) -> Load:
    """Return a JVM's sessions. If it couldn't measure any, all of its growth may be theirs."""
    if jvm.kilobytes or not jvm.unchecked:
        return _measured(jvm)
    growth_mb = min(jvm.mb - move.idle_jvm_mb, move.old_heap_mb)
    return Load(jvm.sessions or 0, max(growth_mb, _measured(jvm).mb))


def _in_redis(run: Run, slot: Slot) -> Load:
    """Return the sessions in the Redis that a slot uses. The kit can't measure an external one."""
    store = _facts_of(run, slot).session_store
    hosts = hosts_of_store(run.cluster, run.facts, store) if store else []
    return _load(*max((stored_sessions(run.facts(each)) for each in hosts), default=(0, 0)))
