"""Checks whether a host's Redis can be changed to match the settings."""

from collections.abc import Mapping, Sequence

from roles.cluster import Cluster
from roles.engine.member import Member
from roles.redis.access import redis_places
from roles.redis.facts import FoundRedis, RedisUser
from roles.redis.memory import redis_memory_mb
from roles.redis.sentinel.preflight import shared_sentinel_error
from roles.redis.settings import overlap
from roles.survey import HostSurvey

# How many clients of an existing Redis a message names.
NAMED = 5
ADMINISTRATOR = "default"


def existing_redis_error(cluster: Cluster, member: Member, survey: HostSurvey) -> str | None:
    """Report that the host has a Redis in use, and what to do; None if it may be taken over."""
    found = survey.found_redis
    if not cluster.deploys_redis(member) or found is None or found.is_unused:
        return None
    if found.state == "stopped":
        return (
            "it has a stopped Redis with data that the kit has not set up. Start it, so that the "
            "deploy can see who uses it, or remove it with its data "
            f"(apt-get purge {cluster.settings.paths.redis_server})."
        )
    if found.state == "closed":
        return (
            "it has a Redis that the kit has not set up and that requires a password. Use another "
            "Redis host; or, to let the kit take it over, write its password into "
            f"{cluster.settings.paths.redis_admin_password_file} there, readable only by root, and "
            "set adopt_redis=true."
        )
    if cluster.settings.adopt_redis:
        return None
    return (
        f"it has a Redis that the kit has not set up, {_use(found)}. Use another Redis host, or "
        "set adopt_redis=true: its keys stay, it gets the kit's settings, and its other clients "
        f"then need the password in {cluster.settings.paths.redis_admin_password_file} there."
    )


def _use(found: FoundRedis) -> str:
    keys = "1 key" if found.keys == 1 else f"{found.keys} keys"
    if not found.clients:
        return f"with {keys}"
    named = ", ".join(found.clients[:NAMED])
    more = len(found.clients) - NAMED
    others = f" and {more} more" if more > 0 else ""
    return f"with {keys} and clients from {named}{others}"


def moved_redis(cluster: Cluster, member: Member, survey: HostSurvey) -> str | None:
    """Report that the settings move a running server's sessions elsewhere; None if they don't.

    During the rolling restart, updated servers would not see the sessions of the others, and the
    others would fail if their Redis has already moved.
    """
    settings = cluster.settings
    is_running = member in cluster.app and survey.answers and survey.sessions == "clustered"
    if not is_running or settings.session_profile != "clustered":
        return None
    found, namespace = survey.session_redis, survey.session_namespace or ""
    same_redis = _is_same_redis(cluster, found, survey.session_tls)
    if namespace == settings.session_namespace and same_redis:
        return None
    return (
        f"it keeps its sessions at {' and '.join(found)} as {namespace}:*, but the settings say "
        f"{' and '.join(redis_places(cluster))} as {settings.session_namespace}:*. This change "
        "would lose every session, and requests would fail during the rolling restart. To give "
        "each visitor just one new session instead, deploy with --data session_profile=sticky "
        "first, then deploy this change. New Redis hosts keep the sessions if they join the old "
        "primary first, and it leaves last: docs/new-debian.md."
    )


def replaced_at_once(cluster: Cluster, surveys: Mapping[Member, HostSurvey]) -> list[str]:
    """Warn that a site with sessions in Redis gets only new app servers and new Redis hosts.

    That is not refused, because the old hosts may be lost.
    """
    was_clustered = any(surveys[lb].balancing == "round_robin" for lb in cluster.lb)
    is_new = not any(surveys[each].redis or surveys[each].release for each in cluster.members)
    if not (was_clustered and is_new and any(map(cluster.deploys_redis, cluster.redis))):
        return []
    return [
        "All app servers and Redis hosts are new, so the sessions on the old ones are lost. To "
        "keep them, replace the hosts role by role: docs/new-debian.md."
    ]


def _is_same_redis(cluster: Cluster, found: Sequence[str], uses_tls: bool) -> bool:
    """Return whether a server's current Redis is the configured one.

    The sessions stay the same if one Redis host becomes several, or several become one, and if only
    some of several hosts are replaced.
    """
    settings = cluster.settings
    if len(found) != 1:
        return not _hosts(found).isdisjoint(_hosts(redis_places(cluster)))
    if settings.redis_address:
        return found[0] in redis_places(cluster)
    port = settings.redis_tls_port if uses_tls else settings.redis_port
    return found[0] in [f"{member.url_address}:{port}" for member in cluster.every_redis]


def _hosts(addresses: Sequence[str]) -> set[str]:
    return {address.rpartition(":")[0] for address in addresses}


def renewal_error(cluster: Cluster) -> str | None:
    """Report why Redis's passwords can't be renewed, and what to do; None if they can be."""
    settings = cluster.settings
    if not settings.uses_redis:
        return (
            "The app doesn't use Redis (session_profile is sticky): there is no password to change."
        )
    if settings.redis_address:
        variable = settings.redis_password_from or "the variable that redis_password_from names"
        return (
            f"The Redis at {settings.redis_address} is external: add a new password there, put it "
            f"into {variable} on this machine and deploy, then remove the old password there."
        )
    if cluster.without:
        return (
            f"{' and '.join(sorted(cluster.without))} would keep the old passwords: run this "
            "without `without` once all hosts are back, or remove retired hosts from the inventory."
        )
    return None


def shared_redis_error(cluster: Cluster, member: Member, survey: HostSurvey) -> str | None:
    """Report a change that would affect the Redis of other apps, or shared keys; None if none."""
    if not cluster.deploys_redis(member):
        return None
    own = (ADMINISTRATOR, cluster.settings.app_name, cluster.settings.paths.sentinel_user)
    others = [user for user in survey.redis_users if user.name not in own]
    if not others:
        return None
    names = " and ".join(user.name for user in others)
    return (
        shared_sentinel_error(cluster, survey, names)
        or _other_port(cluster, survey, names)
        or _other_memory(cluster, survey, names)
        or _shared_keys(cluster, others)
    )


def _other_port(cluster: Cluster, survey: HostSurvey, names: str) -> str | None:
    configured, found = cluster.settings.redis_port, survey.redis_listens
    if found in (None, configured):
        return None
    return (
        f"redis_port is {configured}, but its Redis, which also serves {names}, listens on "
        f"{found}: set redis_port={found}, or give this app its own Redis host."
    )


def _other_memory(cluster: Cluster, survey: HostSurvey, names: str) -> str | None:
    percent, found_mb = cluster.settings.redis_memory_percent, survey.redis_memory_mb
    if percent is None or found_mb is None:
        return None
    wanted_mb = redis_memory_mb(survey.memory_mb, percent, found_mb)
    if wanted_mb == found_mb:
        return None
    return (
        f"redis_memory_percent is {percent}, which is {wanted_mb} MB there, but its Redis, which "
        f"also serves {names}, has {found_mb} MB: set the same percentage for every app on it. To "
        f"change it for all, write `maxmemory {wanted_mb}mb` into "
        f"{cluster.settings.paths.redis_settings} there first."
    )


def _shared_keys(cluster: Cluster, others: Sequence[RedisUser]) -> str | None:
    settings = cluster.settings
    own = {settings.session_keys: f"session_namespace is {settings.session_namespace!r}"}
    own |= {prefix: f"redis_key_prefixes has {prefix!r}" for prefix in settings.redis_key_prefixes}
    for user in others:
        if shared := overlap(own, user.prefixes):
            mine, theirs = shared
            return (
                f"{own[mine]}, but {user.name}, which also uses its Redis, has the keys {theirs}*: "
                "each app would read and delete the other's keys. Choose another prefix."
            )
    return None
