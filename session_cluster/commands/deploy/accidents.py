"""The plan's warnings about what has happened on the hosts since the last run."""

from collections.abc import Iterator

from roles.app.environment import COOKIE, configured_cookie_value
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf, HostFacts
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.cluster.settings import Settings


def announced_warnings(cluster: Cluster, facts: FactsOf) -> Iterator[str]:
    for member in cluster.members:
        yield from (f"On {member.name}, {warning}." for warning in facts(member).warnings)
    settings = cluster.settings
    others = {app for lb in cluster.lb for app in _apps_at_same_name(settings, facts(lb))}
    if others and not (settings.session_cookie or configured_cookie_value(settings, "name")):
        yield (
            f"Browsers share this site's cookies with {' and '.join(sorted(others))}, because only "
            "the port differs. With the same session cookie, a login at one ends that at the "
            f"other: set {COOKIE}.name in spring_properties, or other server_names."
        )


def _apps_at_same_name(settings: Settings, lb: HostFacts) -> Iterator[str]:
    names, apps = set(settings.server_names), {Paths(e.app).site_link: e.app for e in lb.neighbours}
    if settings.nginx_site:
        return
    for site in lb.nginx_sites:
        is_same = bool(names.intersection(site.names)) if names else site.is_for_any_name
        if site.file in apps and is_same:
            yield apps[site.file]


def announced_old_revision(cluster: Cluster, facts: FactsOf, revision: str) -> Iterator[str]:
    """Say where the target of a rollback no longer fits the hosts."""
    for server in cluster.app:
        if java := facts(server).missing_java.get(revision):
            yield f"{server.name} no longer has that revision's {java}, so it gets today's Java."
    names = {n for each in cluster.app for n in facts(each).other_access.get(revision, "").split()}
    if names:
        yield (
            f"That revision has earlier values of {', '.join(sorted(names))}. If they no longer "
            "work, deploy its JAR with today's settings instead (--data app_jar=…)."
        )
