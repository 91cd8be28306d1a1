"""Lets a test write the agent's facts like those of the shell, one `name value` line each.

The name is a field of the reply, and a slot's field begins with the slot's name: `blue_port 8080`.
A tuple, a dictionary or a JVM's report has one line for each item. Otherwise the
first line wins.
"""

from dataclasses import fields, is_dataclass
from types import UnionType
from typing import get_args, get_origin, get_type_hints

from roles.agent.decoding import decoded
from roles.agent.facts import facts_in
from roles.agent.health.of_redis import RedisHealth
from roles.agent.queries.redis_facts import replication_in
from roles.agent.redis.facts import FoundReplication, InstalledRedis, RedisUser
from roles.agent.replies import reply_line
from roles.agent.slots.accounts import Account
from roles.agent.slots.environment_file import Environment
from roles.agent.slots.facts import DeployedApp, SlotFacts
from roles.agent.slots.names import SLOTS
from roles.agent.slots.reported import ReportedProperties, parse_reported
from roles.agent.slots.session_store import SessionStore


def with_replies(lines):
    """Return the lines as facts.sh prints them."""
    found = facts_in(lines := list(lines))
    slots = (SlotFacts(name=name, **_values(SlotFacts, found, f"{name}_")) for name in SLOTS)
    app = DeployedApp(slots=tuple(slots), **_values(DeployedApp, found))
    redis = (kind(**_values(kind, found)) for kind in (InstalledRedis, RedisHealth))
    return [*lines, *(reply_line(each) for each in (app, *redis) if each != type(each)())]


def _values(kind, found, prefix=""):
    given = (each for each in fields(kind) if prefix + each.name in found)
    return {each.name: _field(each.type, found[prefix + each.name]) for each in given}


def _field(kind, texts):
    if kind is ReportedProperties:
        lines = "".join(f"{text}\n" for text in texts)
        return parse_reported(lines, Environment({}, {"Actuator": ":8080/actuator"}))
    if get_origin(kind) is tuple:
        return tuple(_value(get_args(kind)[0], text) for text in texts)
    if get_origin(kind) is dict:
        pairs = (text.split(" ", 1) for text in texts)
        return {key: _value(get_args(kind)[1], text) for key, text in pairs}
    return _value(kind, texts[0])


def _value(kind, text):
    """`?` is None, and the words of a dataclass are its fields."""
    if get_origin(kind) is UnionType:
        return None if text in ("", "?") else _value(get_args(kind)[0], text)
    if kind is SessionStore:
        namespace, protocol, *addresses = text.split()
        return SessionStore(namespace, tuple(addresses), protocol == "tls")
    if kind is RedisUser:
        name, *prefixes = text.split()
        return RedisUser(name, tuple(each.removesuffix("*") for each in prefixes))
    if kind is FoundReplication:
        names = ("role", "master_host", "master_link_status")
        return replication_in(dict(zip(names, text.split(), strict=False)))
    if kind is Account:
        return decoded(Account, text)
    if is_dataclass(kind):
        return kind(*map(_value, get_type_hints(kind).values(), text.split()))
    if kind is bool:
        return text == "yes"
    return text if get_origin(kind) else kind(text)
