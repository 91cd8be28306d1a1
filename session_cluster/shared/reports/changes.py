"""Says what a run has changed on the app servers, from their facts before and after it."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from roles.app.versions import with_version
from roles.engine.errors import UnreadableError
from roles.engine.member import Member
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.reports.evidence import Readings

Reading = HostFacts | UnreadableError


def changes(servers: Sequence[Member], before: Readings, after: Readings) -> list[str]:
    """Return a sentence for each change, which names all servers that share it."""
    hosts = defaultdict[str, list[str]](list)
    for server in servers:
        for change in _changes_of(before[server], after[server]):
            hosts[change].append(server.name)
    return [f"{change} on {', '.join(names)}." for change, names in hosts.items()]


def _release(facts: HostFacts) -> str:
    return with_version(facts.release or "", facts.versions)


def _changes_of(before: Reading, after: Reading) -> Iterator[str]:
    if isinstance(after, UnreadableError):
        yield "The active release after the run is unknown"
        return
    active = f"{_release(after)} with the profile {after.profile}"
    if not after.release:
        yield "The app runs without the kit" if after.has_old_app else "No release is active"
    elif isinstance(before, UnreadableError):
        yield f"The earlier release is unknown. Now {active} is active"
    elif not before.release:
        yield f"The first release, {active}, is active"
    elif (before.release, before.revision) == (after.release, after.revision):
        yield f"As before the run, {active} is active"
    else:
        yield from _differences(before, after)


def _differences(before: HostFacts, after: HostFacts) -> Iterator[str]:
    if before.profile != after.profile:
        yield f"The session profile changed from {before.profile} to {after.profile}"
    if before.release != after.release:
        yield f"The release changed from {_release(before)} to {_release(after)}"
    elif before.profile != after.profile:
        yield f"The release is still {_release(after)}"
    else:
        yield f"The settings of {_release(after)} changed"
