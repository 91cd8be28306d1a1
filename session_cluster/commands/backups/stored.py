"""Locates the sessions and certificates on the hosts, for `backup` and `restore`."""

from functools import cache
from pathlib import Path

from pyinfra.api import Inventory

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.lock import new_id
from roles.lb.tls_paths import TlsPaths
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.run.hosts import ClusterHosts

SCRIPTS = Path(__file__).with_name("scripts")


class BackupHosts(ClusterHosts):
    """The hosts of an inventory, with the data that a backup needs."""

    @property
    def keeps_sessions(self) -> bool:
        return self.cluster.settings.session_profile.in_redis and bool(self.cluster.redis)

    def session_source(self) -> Member:
        """Return the Redis host to read from: a replica if possible, to keep load off the primary.

        Raises RefusedError if no Redis responds.
        """
        found = {member: self.facts_or_error(member) for member in self.cluster.redis}
        running = {
            member: facts.redis_replication
            for member, facts in found.items()
            if isinstance(facts, HostFacts) and facts.redis_replication
        }
        replicas = [
            member for member, redis in running.items() if redis.link_is_up and not redis.is_primary
        ]
        primaries = [member for member, redis in running.items() if redis.is_primary]
        if sources := replicas + primaries:
            return sources[0]
        errors = dict.fromkeys(
            str(each) for each in found.values() if isinstance(each, RefusedError)
        )
        names = " and ".join(member.name for member in found)
        raise RefusedError(" ".join([f"No Redis responds on {names}.", *errors]))


@cache
def backup_hosts_of(inventory: Inventory) -> BackupHosts:
    """Return the `BackupHosts` object that all hosts of an inventory share."""
    return BackupHosts(inventory)


def certificate_paths(settings: Settings, paths: Paths) -> list[str]:
    """Return the paths of a load balancer's certificates, keys and ACME account."""
    certbot_paths = [
        f"{TlsPaths.letsencrypt}/accounts",
        f"{TlsPaths.letsencrypt}/archive/{paths.lineage}",
        f"{TlsPaths.letsencrypt}/live/{paths.lineage}",
        paths.renewal_file,
    ]
    own = settings.certificate_files(paths.certificate_file)
    return [*filter(None, dict.fromkeys(own)), *(certbot_paths if settings.tls == "acme" else ())]


def lbs_to_back_up(cluster: Cluster) -> list[Member]:
    """Return the load balancers, if they have a certificate whose path the kit knows."""
    settings = cluster.settings
    has_paths = settings.uses_tls and certificate_paths(settings, settings.paths)
    return list(cluster.lb) if has_paths else []


def second_redis(settings: Settings, purpose: str) -> dict[str, str]:
    """Return the variables for parts/second_redis.sh, which loads a backup in a temporary Redis."""
    return {
        "folder": f"{settings.paths.redis_state}/{purpose}-{new_id()}",
        "sessions": settings.session_keys,
        "selection": (SCRIPTS / "select_sessions.lua").read_text(encoding="utf-8"),
        "port": str(settings.redis_port),
    }


def moving_sessions() -> dict[str, str]:
    """Return the variables for parts/moving_sessions.sh, which fills the live Redis."""
    return {"move": (SCRIPTS / "move_sessions.lua").read_text(encoding="utf-8")}


def hosts_to_back_up(cluster: Cluster) -> list[Member]:
    """Return the hosts with data that belongs in a backup."""
    redis = cluster.redis if cluster.settings.session_profile.in_redis else ()
    return list(dict.fromkeys([*redis, *lbs_to_back_up(cluster)]))
