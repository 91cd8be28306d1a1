"""Says for how long two releases run, because each runs the app's jobs."""

from collections.abc import Mapping

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.jobs import unlocked_jobs
from session_cluster.rollout.linger import longest_linger
from session_cluster.rollout.migrations.wording import names
from session_cluster.rollout.model import Plan
from session_cluster.shared.cluster.settings import Settings

MOST_NAMES = 3


def _overlap(settings: Settings, plan: Plan) -> str:
    """Return when the previous release ends; "" if it does before the new one starts."""
    previous = {str(slot) for slot in plan.replaced if slot.runs}
    restarted = set(map(str, plan.slots("start")))
    if (previous - restarted) & set(map(str, plan.lingering)):
        linger = longest_linger(settings, plan)
        return (
            f"at most {linger} after the cutover. Then they run twice in the new release, until "
            "the last session of the draining slot ends"
        )
    if previous - restarted and plan.slots("watch"):
        return f"{settings.watch_seconds} s after the cutover"
    return "the last cutover" if previous - restarted or len(previous) > 1 else ""


def announced_jobs(
    settings: Settings, artifact: Artifact, secrets: Mapping[str, str], plan: Plan
) -> list[str]:
    if not (end := _overlap(settings, plan)):
        return []
    jobs = unlocked_jobs(artifact, Configuration(artifact, settings, secrets))
    if not jobs:
        return []
    which = f"Jobs without a lock ({names(jobs, MOST_NAMES)})"
    return [f"{which} run in both releases, from the first start until {end}."]
