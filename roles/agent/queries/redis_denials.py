"""Finds the namespaces in which Redis has recently denied the app access to sessions."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.redis.client import as_mapping
from roles.agent.redis.host import RedisHost
from roles.agent.redis.layout import RedisApp, RedisLayout
from roles.agent.redis.sessions import namespace_of

# The ACL log keeps 128 entries. The kit only looks for denials that it has just caused.
NEWEST_ENTRIES = 32


class Period(NamedTuple):
    """How far to look back."""

    seconds: int


class Denials(NamedTuple):
    """The namespaces, newest first."""

    namespaces: tuple[str, ...]


def main(machine: Machine, layout: RedisLayout, app: RedisApp, period: Period) -> Denials:
    log = RedisHost(machine, layout).redis().ask("ACL", "LOG", NEWEST_ENTRIES)
    return Denials(denied_namespaces(map(as_mapping, log), app.app_name, period.seconds))


def denied_namespaces(
    entries: Iterable[Mapping[str, str]], user: str, seconds: int
) -> tuple[str, ...]:
    namespaces = (
        namespace_of(each["object"])
        for each in entries
        if (each["username"], each["reason"]) == (user, "key")
        if float(each["age-seconds"]) <= seconds
    )
    return tuple(filter(None, namespaces))
