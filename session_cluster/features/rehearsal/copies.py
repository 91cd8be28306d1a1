"""Makes and deletes the copies of live sessions on which a new release is tested.

The copying happens inside Redis, so session data never reaches the control machine.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple
from uuid import uuid4

from gevent.pool import Group

from roles.engine.declared_script import Script
from roles.engine.scripts import ScriptResult, script_text
from roles.engine.steps.changes import BACKGROUND_SCRIPT, change, step_variables
from roles.redis.access import RedisAccess, redis_listing_access
from session_cluster.shared.run.run import Run

# The hosts delete the copies after this time, which exceeds the timeouts of all test requests.
COPY_SECONDS = 180
SCRIPT_SECONDS = 120
MOST_BYTES = 256 * 2**20
# Sessions with a TTL up to this value aren't copied, because they may already have ended. Spring
# Session's indexed repository sets the TTL to the session timeout plus 300 s. During those last
# 300 s, the session has expired but is still in Redis. The other 30 s are a margin.
ENDED_SECONDS = 330
DELETE_COPIES_LATER_SCRIPT = Script(
    "session_cluster/features/rehearsal/scripts/delete_copies_later.sh",
    inputs="client password namespace lua copy_seconds",
)
COPY_SESSIONS_SCRIPT = Script(
    "session_cluster/features/rehearsal/scripts/copy_sessions.sh",
    inputs=(
        "client password namespace lua test_session_ids most most_bytes least_seconds "
        "copy_seconds new_ids"
    ),
)
FIND_CLASSES_SCRIPT = Script(
    "session_cluster/features/rehearsal/scripts/find_classes.sh",
    inputs="client password namespace lua copies classes",
)
DELETE_COPIES_SCRIPT = Script(
    "session_cluster/features/rehearsal/scripts/delete_copies.sh",
    inputs="client password namespace lua",
)
SCRIPTS = Path(__file__).with_name("scripts")


class RehearsalError(Exception):
    """A script of the rehearsal (the test on copied sessions) has failed on a host."""


class Copy(NamedTuple):
    """The IDs of a session's two copies.

    Test requests to the new release use the copy `trial`. For comparison, requests to the running
    release use the copy `control`.
    """

    trial: str
    control: str
    # Whether attributes with an OAuth refresh token were removed from the copies. If the app used
    # the token from a copy, the real visitor's token would become invalid.
    is_partial: bool


def printed(lines: Iterable[str], word: str) -> list[list[str]]:
    """Return the remaining words of each line that starts with `word`."""
    return [line.split()[1:] for line in lines if line.startswith(f"{word} ")]


def make_copies(run: Run, own_session: str) -> tuple[list[Copy], int]:
    """Copy a sample of real visitors' sessions; return the copies and the live session count."""
    settings = run.settings

    def delete_later(access: RedisAccess) -> ScriptResult:
        variables = {
            **step_variables(run),
            **_login(run, access),
            "copy_seconds": str(COPY_SECONDS),
        }
        text = script_text(DELETE_COPIES_LATER_SCRIPT, variables)
        service = {"service": run.paths.rehearsal_unit, "text": text}
        return _change(run, access, BACKGROUND_SCRIPT, service)

    _on_redis_hosts(run, delete_later)
    timeout = min(run.facts(server).session_seconds for server in run.cluster.app)
    variables = {
        "test_session_ids": " ".join([own_session, *run.test_session_ids]),
        "most": str(settings.rehearsal_sessions),
        "most_bytes": str(MOST_BYTES),
        # With a short session timeout, even live sessions may have a TTL below ENDED_SECONDS.
        "least_seconds": str(min(ENDED_SECONDS, timeout // 2)),
        "copy_seconds": str(COPY_SECONDS),
        "new_ids": "\n".join(f"{uuid4()} {uuid4()}" for _ in range(settings.rehearsal_sessions)),
    }
    lines = _run(run, COPY_SESSIONS_SCRIPT, variables)
    live = sum(int(count) for (count,) in printed(lines, "live"))
    made = printed(lines, "copied")
    return [Copy(trial, control, extent == "partly") for trial, control, extent in made], live


def count_classes(run: Run, copies: Collection[str], classes: Collection[str]) -> Counter[str]:
    """Return how many of the copies contain each of the given Java classes.

    A copy that contains several of the classes counts only for the class with the longest name.
    """
    if not copies or not classes:
        return Counter()
    # Search for the longest names first, because shop.Cart also matches shop.CartItem.
    names = " ".join(sorted(sorted(classes), key=len, reverse=True))
    lines = _run(run, FIND_CLASSES_SCRIPT, {"copies": " ".join(copies), "classes": names})
    return Counter(name for (name,) in printed(lines, "contains"))


def delete_copies(run: Run) -> int:
    """Delete all session copies, and return how many of them the app has accessed.

    Copies that an interrupted command has left behind are deleted too.
    """
    return sum(int(count) for (count,) in printed(_run(run, DELETE_COPIES_SCRIPT, {}), "used"))


def _login(run: Run, access: RedisAccess) -> dict[str, str]:
    return {
        "client": " ".join(access.client),
        "password": access.password,
        "namespace": run.settings.session_namespace,
        "lua": (SCRIPTS / "copies.lua").read_text(encoding="utf-8"),
    }


def _change(run: Run, access: RedisAccess, script: Script, own: Mapping[str, str]) -> ScriptResult:
    # On a host, the kit's scripts run one at a time if they have the same `state` folder. Pass
    # Redis's state folder instead of the app's, so that this script doesn't wait for a restart of
    # the app on the same host.
    variables = {**own, "state": run.paths.redis_state}
    return change(run, run.host(access.member), script, variables, SCRIPT_SECONDS)


def _run(run: Run, script: Script, variables: Mapping[str, str]) -> list[str]:
    def on_host(access: RedisAccess) -> ScriptResult:
        return _change(run, access, script, {**_login(run, access), **variables})

    return _on_redis_hosts(run, on_host)


def _on_redis_hosts(run: Run, action: Callable[[RedisAccess], ScriptResult]) -> list[str]:
    """Run `action` on each Redis host and return the output, or raise RehearsalError."""
    login = redis_listing_access(run.redis.group)
    hosts = [replace(login, member=member) for member in run.cluster.redis] or [login]
    results = Group().map(action, hosts)
    # Only the primary can make copies, so the failures of other hosts then don't matter. After a
    # crash, for example, the former primary claims its role for some seconds, and rejects writes.
    for result in results:
        if result.succeeded and printed(result.lines, "copied"):
            return result.lines
    for access, result in zip(hosts, results, strict=True):
        if not result.succeeded:
            raise RehearsalError(f"{access.member.name}: {''.join(result.lines[-1:])}")
    return [line for result in results for line in result.lines]
