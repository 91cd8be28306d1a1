"""Fails the start of a revision in which the kit's default profile turns off the app's own."""

from roles.agent.slots.reported import ReportedProperties
from roles.app.default_profile import displaced_problem
from roles.app.settings import DEFAULT_PROFILE
from session_cluster.shared.run.run import Run


def displaced_profiles_error(run: Run, started: ReportedProperties | None) -> str:
    """Return the error; "" if the site already runs without these profiles."""
    if not (started and started.displaced_profiles):
        return ""
    all_facts = map(run.facts, run.cluster.app)
    running = [facts.slot("active").reported for facts in all_facts if facts.revision]
    if running and all(_runs_without(each, started.displaced_profiles) for each in running):
        return ""
    return f"start: the app {displaced_problem(started.displaced_profiles).removesuffix('.')}"


def _runs_without(running: ReportedProperties, profiles: tuple[str, ...]) -> bool:
    if running.displaced_profiles is None:
        # The JVM wasn't asked, because the operator or an earlier kit chose its profile.
        return running.active_profiles == DEFAULT_PROFILE
    return set(profiles) <= set(running.displaced_profiles)
