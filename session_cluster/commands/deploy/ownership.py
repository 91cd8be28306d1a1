"""Reports what a run would replace on a host, although the kit has not made it."""

from collections.abc import Iterator

from roles.app.ownership import foreign_to_app, is_app_server
from roles.engine.member import Member
from roles.lb.conflicts import added_tls_error
from roles.lb.ownership import foreign_to_lb, is_load_balancer
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts


def ownership_errors(cluster: Cluster, member: Member, facts: HostFacts) -> Iterator[str]:
    """Yield what the host's roles would take from someone else, and what to do."""
    paths, entries = cluster.settings.paths, facts.entries
    foreign = [
        *(foreign_to_app(paths, facts) if member in cluster.app else ()),
        *(foreign_to_lb(paths, entries) if member in cluster.lb else ()),
    ]
    if foreign:
        is_deployed = is_app_server(paths, entries) or is_load_balancer(paths, entries)
        repair = " Delete only what is a damaged file of the kit's own." if is_deployed else ""
        yield (
            f"the app {paths.app_name} would take over what the kit has not made: "
            f"{', '.join(dict.fromkeys(foreign))}. To deploy next to it, choose another app_name."
            f"{repair}"
        )
    if member in cluster.lb and (error := added_tls_error(cluster.settings, facts)):
        yield error
