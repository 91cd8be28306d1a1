"""Finds out what has happened to the hosts when a step fails, so that the release isn't blamed."""

from collections.abc import Iterator

from gevent import spawn

from roles.engine.member import Member
from roles.engine.scripts import full_disk_message
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.plan.actions import Trait
from session_cluster.rollout.plan.model import StepError
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.reports.evidence import crashed_jvms
from session_cluster.shared.run.redis_history import EVICTED, ObservedRedis
from session_cluster.shared.run.run import Run

# The steps that test the new release. A crash of the old JVM doesn't explain their failure.
FULL_DISK_MB, FULL_DISK_INODES = 1, 10


def outside_causes(run: Run, error: StepError) -> list[str]:
    """Read the hosts again, and return a sentence for each accident that may explain `error`."""
    history = run.redis_history
    reading_redis = spawn(history.read)
    Observer(run).read_again()
    reading_redis.join()
    members = dict.fromkeys([*run.cluster.app, *run.cluster.lb])
    causes = [cause for member in members for cause in _on_host(run, member, error)]
    causes += (each.outage for each in history.observed if each.outage and _is_used(run, each))
    # A Redis that evicts keys loses sessions, but fails no request.
    needs_session = error.step.action.has(Trait.NEEDS_SESSION)
    losses = (each for each in history.losses if each != EVICTED or needs_session)
    return [*causes, *(f"{each} during the run" for each in losses)]


def _is_used(run: Run, redis: ObservedRedis) -> bool:
    slots = (slot for server in run.cluster.app for slot in run.facts(server).slots)
    return run.decision.profile.in_redis or any(redis.holds(slot.session_store) for slot in slots)


def _on_host(run: Run, member: Member, error: StepError) -> Iterator[str]:
    if member in run.unreadable:
        yield str(run.unreadable[member]).partition(". ")[0].rstrip(".")
        return
    before, now = run.first_facts[member], run.facts(member)
    if before.boot != now.boot:
        yield f"{member.name} has rebooted during the run"
    elif member in run.disconnected:
        yield f"The connection to {member.name} was lost during the run"
    elif not error.step.action.has(Trait.TESTS_RELEASE):
        earlier = {slot.jvm for slot in before.slots}
        for jvm in (each for each in crashed_jvms(before, now) if each.name in earlier):
            yield f"The JVM that ran on {member.name} ({jvm.slot}) before the run has crashed"
    if folder := next(_full_folders(now), None):
        run.record.full_disks.add(member.name)
        yield full_disk_message(member.name, folder)


def _full_folders(facts: HostFacts) -> Iterator[str]:
    yield from (folder for folder, mb in facts.free_mb.items() if mb <= FULL_DISK_MB)
    yield from (folder for folder, free in facts.free_inodes.items() if free < FULL_DISK_INODES)
