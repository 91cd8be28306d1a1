"""Lets the revisions that were stored in the formats 1 and 2 run in a slot.

They can't be converted once, because their fingerprints decide about restarts.
"""

from roles.agent.slots.environment import CONFIGURE_ACTIONS, NAMESPACE
from roles.agent.slots.environment_file import Environment
from roles.agent.slots.layout import Layout


def without_redis_setup(old: Environment) -> Environment:
    """Add the CONFIGURE_ACTIONS variables to an old environment that lacks them.

    The variables stop Spring Session from sending the CONFIG command, which Redis denies the app.
    """
    if NAMESPACE not in old.variables:
        return old
    return old.with_variables({name: old.variables.get(name, "none") for name in CONFIGURE_ACTIONS})


def unit_corrections(layout: Layout, unit: str, release: str) -> list[str]:
    """Return the systemd options that a stored unit needs in a slot."""
    # A unit of format 1 runs the app in the link `current`, which may point to the other slot's
    # release.
    if f"WorkingDirectory={layout.current}" in unit.splitlines():
        return [f"WorkingDirectory={layout.releases}/{release}"]
    return []
