"""Builds the validated model of a cluster, with its hosts and settings, from an inventory."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial
from itertools import compress

from roles.engine.errors import RefusedError
from roles.engine.member import InventoryHost, Member, host_address, refuse_shared_addresses
from roles.engine.short_messages import short_refusals
from roles.lb.contradictions import challenges_error
from roles.lb.virtual_address import virtual_ip_error
from roles.profile import Profile
from roles.redis.group import RedisGroup
from roles.redis.settings import redis_hosts_error
from session_cluster.shared.cluster.contradictions import shared_port_error, skipped_hosts_error
from session_cluster.shared.cluster.host_data import data_error
from session_cluster.shared.cluster.redis_use import read_own_data
from session_cluster.shared.cluster.secrets import remember_inventory
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.cluster.validation import (
    build_settings,
    check_login,
    cluster_data,
    is_cluster_setting,
)

GROUPS = ("lb", "app", "redis")


@dataclass(frozen=True)
class Cluster:
    """The validated settings and the members of each group, in the inventory's order.

    `without` names the hosts that the current command must skip. The `every_*` fields include these
    hosts, while `lb`, `app` and `redis` don't.
    """

    settings: Settings
    every_lb: tuple[Member, ...]
    every_app: tuple[Member, ...]
    every_redis: tuple[Member, ...]
    without: frozenset[str] = frozenset()

    @cached_property
    def lb(self) -> tuple[Member, ...]:
        return self._included(self.every_lb)

    @cached_property
    def app(self) -> tuple[Member, ...]:
        return self._included(self.every_app)

    @cached_property
    def redis(self) -> tuple[Member, ...]:
        return self._included(self.every_redis)

    @cached_property
    def redis_group(self) -> RedisGroup:
        return RedisGroup(self.settings, self.every_redis, self.every_app, self.without)

    @property
    def with_redis(self) -> "Cluster":
        """This cluster as a revision with Redis needs it, although the settings may need none."""
        clustered = self.settings.model_copy(update={"session_profile": Profile.CLUSTERED})
        return replace(self, settings=clustered)

    def _included(self, members: tuple[Member, ...]) -> tuple[Member, ...]:
        return tuple(member for member in members if member.name not in self.without)

    @cached_property
    def members(self) -> tuple[Member, ...]:
        """All hosts that aren't in `without`, each listed once."""
        return tuple(dict.fromkeys((*self.lb, *self.app, *self.redis)))

    def member(self, name: str) -> Member:
        return next(member for member in self.members if member.name == name)

    def roles(self, member: Member) -> list[str]:
        """Return the groups whose services run on a host, such as ["lb", "app"]."""
        runs = (member in self.lb, member in self.app, self.redis_group.deploys(member))
        return list(compress(GROUPS, runs))

    def uses_external_redis(self, member: Member) -> bool:
        has_external_redis = bool(self.settings.redis_address) and self.settings.uses_redis
        return has_external_redis and member in self.app

    def ports(self, member: Member) -> dict[str, int]:
        """Return the ports that a host's roles use, keyed by the name of each port's setting."""
        used = {
            "http_port": member in self.lb,
            "https_port": member in self.lb and self.settings.uses_tls,
            "app_port": member in self.app,
            "second_port": member in self.app and self.settings.restarts != "in_place",
            "redis_port": self.redis_group.deploys(member),
            "redis_tls_port": self.redis_group.deploys(member) and self.settings.own_redis_tls,
            "sentinel_port": self.redis_group.deploys(member) and self.redis_group.replicates,
        }
        ports = {name: getattr(self.settings, name) for name, is_used in used.items() if is_used}
        actuator = self.settings.actuator
        if actuator.has_own_port and member in self.app:
            ports["readiness_port"] = actuator.port
        return ports


@short_refusals()
def build_cluster(hosts: Iterable[InventoryHost]) -> Cluster:
    """Build the cluster of an inventory; raises RefusedError for the first error."""
    hosts = list(hosts)
    remember_inventory(hosts)
    for host in hosts:
        host_data = {key: value for key, value in host.data.items() if not is_cluster_setting(key)}
        if error := data_error(host_data):
            raise RefusedError(f"{host.name}: {error}")
        if not set(GROUPS).intersection(host.groups):
            raise RefusedError(
                f"{host.name} is in none of the groups lb, app and redis: add it to one, or "
                "remove it from the inventory."
            )
    members = {host.name: Member(host.name, host_address(host.name, host.data)) for host in hosts}
    groups = {
        group: tuple(members[host.name] for host in hosts if group in host.groups)
        for group in GROUPS
    }
    for group in ("lb", "app"):
        if not groups[group]:
            raise RefusedError(f"The inventory's group {group} is empty: add at least one host.")
    refuse_shared_addresses((member.name, member.address) for member in members.values())
    data = {host.name: host.data for host in hosts}
    settings = build_settings(cluster_data(data))
    has_redis = bool(groups["redis"] or settings.redis_address)
    settings = settings.with_app(cache(partial(read_own_data, settings)), has_redis)
    without = frozenset(settings.left_behind)
    cluster = Cluster(settings, groups["lb"], groups["app"], groups["redis"], without)
    check_login(data, settings.app_name)
    names = {group: [member.name for member in groups[group]] for group in GROUPS}
    errors = (
        redis_hosts_error(settings, names["redis"]),
        challenges_error(settings, len(names["lb"])),
        skipped_hosts_error(settings, names),
        virtual_ip_error(
            settings.virtual_ip,
            {name: member.address for name, member in members.items()},
            names["lb"],
        ),
        *(shared_port_error(name, cluster.ports(member)) for name, member in members.items()),
    )
    if error := next(filter(None, errors), None):
        raise RefusedError(error)
    return cluster
