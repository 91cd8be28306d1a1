"""Puts into words what a running app has reported about itself."""

from collections.abc import Iterator, Sequence

from roles.app.migrations.migration import Migration
from session_cluster.rollout.migrations.wording import names


def described(server: str, store: str, locations: Sequence[str]) -> str:
    tools = (each.partition(" ") for each in locations)
    migrations = "".join(f", {tool.title()} at {place}" for tool, _, place in tools)
    return f"the app uses {server}, sessions in {store}{migrations}"


def surprises(profile: str, store: str, unplanned: Sequence[Migration]) -> Iterator[str]:
    """Yield where the app differs from what the plan has assumed."""
    # Another store, such as Shiro's, may use Redis too.
    if profile == "clustered" and store == "memory":
        yield (
            "the app keeps its sessions in memory, not in Redis: if visitors have one, add Spring "
            'Session, or set session_profile = "sticky"'
        )
    if unplanned:
        yield (
            f"the app has migrations that the plan has not judged: {names(unplanned)}. The next "
            "plan knows their location"
        )
