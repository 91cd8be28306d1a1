"""Finds settings that are valid individually but contradict each other or the inventory."""

from collections.abc import Mapping, Sequence
from difflib import get_close_matches
from itertools import combinations

from roles.app.own_files import read_env_file
from roles.app.spring import (
    application_json,
    properties_error,
    reserved_property_error,
    shutdown_error,
)
from roles.lb.contradictions import lb_settings_contradiction
from roles.profile import Profile
from roles.redis.settings import external_redis_error, overlap
from session_cluster.shared.cluster.settings import Settings


def contradiction(settings: Settings) -> str | None:
    """Return an error message for the first contradiction; None if there is none."""
    return (
        properties_error(settings.spring_properties)
        or _reserved_property_error(settings)
        or _duplicate_variable(settings)
        or _app_user_error(settings)
        or shutdown_error(*settings.given_properties)
        or _overlapping_keys(settings)
        or external_redis_error(settings)
        or _redis_certificate(settings)
        or lb_settings_contradiction(settings)
        or _session_loss(settings)
    )


def _reserved_property_error(settings: Settings) -> str | None:
    supplied = {
        "spring_properties": settings.spring_properties,
        "app_environment": settings.app_environment,
        "app_secrets": dict.fromkeys(settings.app_secrets),
        "app_env_file": settings.env_file_variables,
        "SPRING_APPLICATION_JSON of app_environment": application_json(settings.app_environment),
    }
    errors = (
        reserved_property_error(properties, setting) for setting, properties in supplied.items()
    )
    return next(filter(None, errors), None)


def _duplicate_variable(settings: Settings) -> str | None:
    variables = {
        "app_environment": list(settings.app_environment),
        "app_secrets": settings.app_secrets,
        "app_env_file": list(read_env_file(settings.app_env_file).variables),
    }
    for one, other in combinations(variables, 2):
        if both := sorted({*variables[one]} & {*variables[other]}):
            return f"{one} and {other} both have {both[0]}: remove it from one of them."
    return None


def _app_user_error(settings: Settings) -> str | None:
    if not settings.app_user:
        if settings.app_working_directory:
            return "app_working_directory needs app_user: set that too, or remove it."
        return None
    if settings.user == settings.app_name:
        return (
            f"app_user and app_name are both {settings.app_name!r}, but the kit makes a user with "
            "the app's name: remove app_user to run as that one, or choose another app_name."
        )
    if settings.adopt_folders:
        return (
            "adopt_folders is for an app with a user of its own, but app_user is set: remove "
            "adopt_folders, and name the old app's folder in app_working_directory."
        )
    return None


def _overlapping_keys(settings: Settings) -> str | None:
    shared = overlap(settings.redis_key_prefixes, [settings.session_keys])
    if shared is None:
        return None
    return (
        f"redis_key_prefixes has {shared[0]!r}, and session keys start with "
        f"{settings.session_keys!r} (session_namespace): clearing a cache would delete sessions. "
        "Choose prefixes that don't overlap."
    )


def _redis_certificate(settings: Settings) -> str | None:
    files = {
        "redis_tls_certificate": settings.redis_tls_certificate,
        "redis_tls_key": settings.redis_tls_key,
    }
    supplied = [name for name, file in files.items() if file]
    if supplied and not settings.own_redis_tls:
        return f"{supplied[0]} is set, but needs redis_tls=true and the kit's own Redis."
    if len(supplied) == 1:
        return f"{supplied[0]} is set, but {' and '.join(files)} are only valid together: set both."
    return None


def _session_loss(settings: Settings) -> str | None:
    if settings.session_profile is not Profile.LOCAL or settings.allow_session_loss:
        return None
    return (
        'session_profile is "local", which loses sessions: set allow_session_loss=true to allow '
        'that, or use "clustered" or "sticky".'
    )


def shared_port_error(name: str, ports: Mapping[str, int]) -> str | None:
    """Return an error message if two roles of a host use the same port.

    `ports` maps the name of each setting to its port.
    """
    owners: dict[int, str] = {}
    for setting, port in ports.items():
        if port in owners:
            return (
                f"{owners[port]} and {setting} are both {port}, and {name} has both roles: choose "
                "different ports."
            )
        owners[port] = setting
    return None


def skipped_hosts_error(settings: Settings, groups: Mapping[str, Sequence[str]]) -> str | None:
    """Return why the hosts in the `without` setting can't be skipped; None if they can.

    `groups` maps each inventory group to the names of its hosts.
    """
    without = set(settings.left_behind)
    hosts = list(dict.fromkeys(name for names in groups.values() for name in names))
    for name in settings.left_behind:
        if name not in hosts:
            near = get_close_matches(name, hosts, n=1)
            hint = f"did you mean {near[0]}?" if near else f"it has {', '.join(hosts)}."
            return f"The setting `without` names {name!r}, which is not in the inventory: {hint}"
    for group, names in groups.items():
        is_needed = group != "redis" or settings.uses_redis
        if is_needed and names and without.issuperset(names):
            return (
                f"The setting `without` names all hosts of the group {group} ({', '.join(names)}): "
                "a run needs at least one."
            )
    redis = groups["redis"]
    left = sorted(without.intersection(redis))
    remaining = len(redis) - len(left)
    if settings.uses_redis and left and 2 * remaining <= len(redis):
        return (
            f"The setting `without` names {' and '.join(left)}, and {remaining} of {len(redis)} "
            "Redis hosts is no majority: they could not elect a primary, and would accept no "
            "writes. Bring one up first."
        )
    return None
