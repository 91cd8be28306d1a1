"""Finds the connections over which cookies or Redis's password cross a public network in clear."""

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass
from ipaddress import ip_address

from roles.engine.member import Member, url_address
from session_cluster.shared.cluster.accepting import accepting_option, difference_id
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf, HostFacts

COOKIES, REDIS_PASSWORD = "visitors' cookies", "Redis's password"


@dataclass(frozen=True)
class Link:
    """An unencrypted connection from a host to `target`, an address or an external Redis's name.

    `ends` are the IP addresses at both ends, each under the name that a message gives it.
    """

    source: Member
    target: str
    content: str
    ends: tuple[Member, ...]

    @property
    def public_ends(self) -> list[Member]:
        return [each for each in self.ends if ip_address(each.address).is_global]


def links_between_hosts(cluster: Cluster) -> Iterator[Link]:
    """Yield the unencrypted connections between the inventory's hosts.

    Replication needs no links of its own, because every app server connects to every Redis host.
    """
    settings = cluster.settings
    redis_hosts = cluster.every_redis if settings.uses_redis and not settings.redis_tls else ()
    kinds = ((cluster.lb, cluster.app, COOKIES), (cluster.app, redis_hosts, REDIS_PASSWORD))
    for sources, targets, content in kinds:
        for source in sources:
            others = (target for target in targets if target != source)
            yield from (Link(source, each.address, content, (source, each)) for each in others)


def _links_to_external_redis(cluster: Cluster, facts: FactsOf) -> Iterator[Link]:
    name = cluster.settings.redis_address
    if cluster.settings.redis_tls:
        return
    for server in filter(cluster.uses_external_redis, cluster.app):
        found = facts(server)
        remote = (each for each in found.external_redis_addresses if not found.has_address(each))
        yield Link(
            server, name, REDIS_PASSWORD, tuple(Member("redis_address", ip) for ip in remote)
        )


def _is_in_use(link: Link, cluster: Cluster, source: HostFacts) -> bool:
    if link.content == REDIS_PASSWORD:
        return url_address(link.target) in source.redis_in_clear
    # The nginx of a hand-made site already connects to the apps in `adopt_apps`.
    servers = [each.address for each in source.backends]
    servers += [each.address for each in source.upstream]
    endpoints = (*servers, *cluster.settings.adopt_apps)
    return url_address(link.target) in {each.rpartition(":")[0] for each in endpoints}


def added_links_error(
    cluster: Cluster, facts: FactsOf, accepted_before: Callable[[], Collection[str]] = tuple
) -> str | None:
    """Return an error if a deploy would add a link at a public address that isn't accepted."""
    links = (*links_between_hosts(cluster), *_links_to_external_redis(cluster, facts))
    added = [each for each in links if not _is_in_use(each, cluster, facts(each.source))]
    accepted = cluster.settings.accepted_differences
    error = public_links_error(added, accepted)
    return error and public_links_error(added, [*accepted, *sorted(accepted_before())])


def public_links_error(links: Sequence[Link], accepted: Collection[str]) -> str | None:
    """Return an error with the ways out if a link has a public address that isn't accepted."""
    ids = {end: difference_id("public", end.address) for each in links for end in each.public_ends}
    refused = [end for end in ids if ids[end] not in accepted]
    if not refused:
        return None
    contents = dict.fromkeys(each.content for each in links if set(each.ends) & set(refused))
    places = (
        end.name if end.name == end.address else f"{end.address} ({end.name})" for end in refused
    )
    ways_out = []
    if any(end.name != "redis_address" for end in refused):
        ways_out.append(
            'Connect the hosts with a private network or a VPN, and set each host\'s "address" in '
            "the inventory to its address there."
        )
    if REDIS_PASSWORD in contents:
        ways_out.append("redis_tls = True encrypts the connections to Redis.")
    option = accepting_option([*accepted, *ids.values()])
    return "\n    ".join(
        [
            f"the deploy would send {' and '.join(contents)} without encryption between hosts with "
            f"public addresses: {', '.join(places)}.",
            *ways_out,
            f"If nobody else can read that traffic, add {option}.",
        ]
    )
