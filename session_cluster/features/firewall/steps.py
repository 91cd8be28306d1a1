"""The firewall's steps in the scripts.

The firewall changes in two steps. Before any service is installed, `prepare_ports` closes the ports
of the app and of Redis, and admits the connections that the new configuration needs. After the
rollout, `block_other_hosts` removes the obsolete rules, and installs the general firewall.

`rollback`, `drain` and `rotate` don't apply the settings, so they remove no rule. They do add and
remove app servers, and therefore update who may connect to Redis.
"""

from contextlib import suppress

from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State, StateStage

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, step
from roles.system import steps as system
from session_cluster.features.firewall import rules as firewall
from session_cluster.features.firewall.facts import PACKAGES
from session_cluster.features.firewall.files import with_sources
from session_cluster.features.firewall.plan import has_firewall, lockout_error
from session_cluster.features.firewall.port_filter import (
    REDIS_PORTS,
    former_ports,
    private_ports,
    source_errors,
)
from session_cluster.features.firewall.services import services_of
from session_cluster.shared.run.run import Run


def preflight_errors(run: Run, member: Member) -> list[str | None]:
    return [
        lockout_error(run.settings, services_of(run.cluster, member), run.facts(member)),
        *source_errors(run.cluster, member, run.facts),
    ]


@step("Install nftables")
def install_nftables(run: Run, member: Member) -> Commands:
    """Install nftables before the other packages, so that their ports can be closed first.

    Debian's Sentinel, for example, starts at the next boot on every address and without a password.
    """
    cluster, facts = run.cluster, run.facts(member)
    is_needed = (
        private_ports(cluster, member, facts)
        or former_ports(cluster, member, facts)
        or has_firewall(run.settings, services_of(cluster, member), facts)
    )
    if is_needed and (missing := [each for each in PACKAGES if each not in facts.packages]):
        yield from system.install(run, missing, ())
        # Only nft shows the rules of other firewalls.
        yield FunctionCommand(_forget_facts, (run, member), {})


def prepare_ports(run: Run, member: Member) -> None:
    cluster = run.cluster
    # Reading the decision raises RefusedError if there is no release to roll back to. Ignore that
    # error, because the preflight checks report it.
    with suppress(RefusedError):
        if run.decision.restores_redis:
            # The current settings may need no Redis, which would leave its port closed.
            cluster = cluster.with_redis
    firewall.prepare_ports(run, member, services_of(cluster, member))


@step("Apply the final firewall rules")
def block_other_hosts(run: Run, member: Member) -> Commands:
    if run.stage == StateStage.Execute and _may_have_left_a_port(run, member):
        run.refresh(member)
    if not (_draining_slot_needs_redis(run, member) or _draining_needs_former_port(run, member)):
        yield from firewall.install_final_rules(run, member)


def _forget_facts(state: State, host: Host, run: Run, member: Member) -> None:
    run.forget(member)


@step("Open Redis to returning servers")
def allow_redis_clients(run: Run, member: Member) -> Commands:
    if rules := _changed_redis_rules(run, member, keeps_others=True):
        yield firewall.set_rules(run, rules)


@step("Close Redis to removed servers")
def block_former_redis_clients(run: Run, member: Member) -> Commands:
    if not _changed_redis_rules(run, member) or _may_need_removed_redis_hosts(run):
        return
    if run.stage == StateStage.Execute:
        # This run may have changed the rules before the rollout.
        run.forget(member)
    if rules := _changed_redis_rules(run, member):
        yield firewall.set_rules(run, rules)


def _changed_redis_rules(run: Run, member: Member, keeps_others: bool = False) -> list[str]:
    """Return a host's rules with Redis open to the inventory's hosts; [] if that is no change."""
    found = run.facts(member).firewall.rules
    clients = [each.address for each in (*run.cluster.every_app, *run.cluster.every_redis)]
    rules = with_sources(found, REDIS_PORTS, clients, keeps_others)
    return rules if member in run.cluster.redis and set(rules) != set(found) else []


def _may_need_removed_redis_hosts(run: Run) -> bool:
    """Return whether Sentinel may depend on hosts outside the inventory until the next deploy."""
    primaries = {run.facts(each).sentinel_primary for each in run.cluster.redis}
    addresses = {each.address for each in run.cluster.every_redis}
    return any(primaries) and not (len(addresses) > 1 and primaries <= addresses)


def _may_have_left_a_port(run: Run, member: Member) -> bool:
    """Return whether the final rules depend on a JVM or Redis that the rollout may have stopped."""
    has_former_ports = former_ports(run.cluster, member, run.facts(member))
    return bool(has_former_ports and list(firewall.install_final_rules(run, member)))


def _draining_needs_former_port(run: Run, member: Member) -> bool:
    """Return whether a JVM drains while a slot has a port that the settings no longer give it.

    That happens after a change of `app_port`, or with restarts = "in_place", which normally closes
    the second port.
    """
    facts = run.facts(member)
    slot_ports = {slot.port for slot in facts.slots if slot.state != "empty"}
    is_draining = member in run.cluster.app and facts.slot("draining").state == "draining"
    return is_draining and not slot_ports.isdisjoint(former_ports(run.cluster, member, facts))


def _draining_slot_needs_redis(run: Run, member: Member) -> bool:
    """Return whether a draining JVM keeps the firewall from closing this host's Redis port.

    After a change to in-memory sessions, the settings no longer need Redis, but old JVMs may still
    have sessions or data there. The port must then remain open, even if this host is no longer in
    the inventory group `redis`.
    """

    def uses_this_redis(server: Member) -> bool:
        facts = run.facts(server)
        stores = filter(None, (slot.session_store for slot in facts.slots))
        has_data = any(slot.revision in facts.redis_data_of for slot in facts.slots)
        is_data_host = has_data and run.facts(member).redis is not None
        return is_data_host or any(member.url_address in store.hosts for store in stores)

    if run.settings.session_profile.in_redis or run.cluster.redis_group.deploys(member):
        return False
    if run.stage == StateStage.Execute:
        # Refresh the facts, because the rollout may have stopped the draining JVMs.
        for server in filter(uses_this_redis, run.cluster.app):
            run.refresh(server)
    return any(map(uses_this_redis, run.cluster.app))
