"""A harm that the kit foresees, and refuses unless `accept_differences` has its ID."""

from collections.abc import Collection, Iterable
from typing import NamedTuple

from session_cluster.shared.cluster.accepting import accepting_option, difference_id

# The ID for sessions outside Redis in `clustered`, which the JAR or the started app can reveal.
SESSIONS_IN_MEMORY = difference_id("sessions in memory")


class Harm(NamedTuple):
    """`text` names the cause and the ways out. `id` doesn't depend on the release or the hosts."""

    text: str
    id: str


def harms_error(harms: Iterable[Harm], accepted: Collection[str]) -> str:
    """Return one message about the harms that aren't accepted; "" if there are none."""
    refused = [each for each in dict.fromkeys(harms) if each.id not in accepted]
    if not refused:
        return ""
    option = accepting_option([*accepted, *(each.id for each in refused)])
    ending = f"Nothing was changed. To go ahead all the same, add {option}."
    return "\n".join([*(each.text for each in refused), ending])
