"""Names the command that helps with a host's problems."""

from roles.agent.health.judging import Health
from roles.engine.steps.lock import FoundLock
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.startup.invocation import command_for


def has_live_run(facts: HostFacts) -> bool:
    return FoundLock(facts.lock, facts.lock_age).holder is not None


def _is_stopped(role: str, facts: HostFacts) -> bool:
    if role == "lb":
        return not (facts.nginx_active and facts.site_enabled)
    return not (facts.active if role == "app" else facts.redis_answers)


def remedy_for(role: str, facts: HostFacts, health: Health, is_out_of_rotation: bool) -> str | None:
    """Return what to run; None if the host is well, or if its problems name their own remedies."""
    if has_live_run(facts):
        return "wait for the run that holds the deploy lock"
    is_interrupted = facts.unwatched_since or any(slot.is_suspended for slot in facts.slots)
    is_forgotten = is_out_of_rotation and not health.outage
    if _is_stopped(role, facts) or health.drift or is_interrupted or is_forgotten:
        return command_for("deploy")
    if role != "redis" and (health.outage or health.symptoms):
        return (
            f"{command_for('logs')}, and if the errors began with a release, "
            f"{command_for('rollback')}"
        )
    return None
