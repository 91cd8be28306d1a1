"""Calls the firewall role with the connections that each host's roles need.

The firewall changes in two steps. Before the rollout, `allow_new_hosts` adds rules for the
connections that the new configuration needs. After the rollout, `block_other_hosts` blocks every
connection that the new configuration doesn't need.
"""

from contextlib import suppress
from dataclasses import replace

from pyinfra.api.state import StateStage

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.firewall import steps as firewall
from session_cluster.shared.cluster.peers import services
from session_cluster.shared.run.run import Run


def announced_firewall(run: Run) -> list[str]:
    return firewall.announced_firewall(run, {m: services(run.cluster, m) for m in run.members})


def allow_new_hosts(run: Run, member: Member) -> None:
    cluster = run.cluster
    # Reading `run.decision.profile` raises RefusedError if there is no release to roll back to.
    # Ignore that error, because the preflight checks report it.
    with suppress(RefusedError):
        if run.command.rolls_back and run.decision.profile.in_redis:
            # Open Redis's port for the rollback, because the restored release keeps its sessions in
            # Redis. The current settings may specify the `sticky` profile (in-memory sessions),
            # which would leave the port closed.
            restored = cluster.settings.model_copy(update={"session_profile": run.decision.profile})
            cluster = replace(cluster, settings=restored)
    firewall.allow_new_hosts(run, member, services(cluster, member))


def block_other_hosts(run: Run, member: Member) -> None:
    def is_postponed() -> bool:
        return _draining_slot_needs_redis(run, member) or _still_needs_second_port(run, member)

    firewall.block_other_hosts(run, member, services(run.cluster, member), is_postponed)


def _still_needs_second_port(run: Run, member: Member) -> bool:
    """Return whether a draining JVM keeps the firewall from closing the second app port.

    An app server has two app ports, one for the blue JVM and one for the green JVM. With the
    setting restarts = "in_place", only one JVM runs, so the firewall normally closes the second
    port. But a JVM from an earlier blue-green deploy may still be draining. Both ports must remain
    open until that JVM stops.
    """

    def is_draining() -> bool:
        return run.facts(member).slot("draining").state == "draining"

    if run.settings.restarts != "in_place" or not is_draining():
        return False
    if run.stage == StateStage.Execute:
        # Refresh the facts, because the rollout may have stopped the draining JVM.
        run.refresh(member)
    return is_draining()


def _draining_slot_needs_redis(run: Run, member: Member) -> bool:
    """Return whether a draining JVM keeps the firewall from closing this host's Redis port.

    After a change to in-memory sessions, the settings no longer need Redis, but old JVMs may still
    have sessions in Redis. The port must then remain open, even if this host is no longer in the
    inventory group `redis`.
    """

    def uses_this_redis(server: Member) -> bool:
        stores = filter(None, (slot.session_store for slot in run.facts(server).slots))
        return any(member.url_address in store.hosts for store in stores)

    if run.settings.session_profile.in_redis or run.cluster.redis_group.deploys(member):
        return False
    if run.stage == StateStage.Execute:
        # Refresh the facts, because the rollout may have stopped the draining JVMs.
        for server in filter(uses_this_redis, run.cluster.app):
            run.refresh(server)
    return any(map(uses_this_redis, run.cluster.app))
