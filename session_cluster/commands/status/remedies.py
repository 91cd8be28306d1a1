"""Names the command that helps with a host's problems."""

from roles.agent.health.judging import Health
from roles.engine.steps.lock import FoundLock
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.startup.invocation import command_for


def has_live_run(facts: HostFacts) -> bool:
    return FoundLock(facts.lock, facts.lock_age).holder is not None


def is_stopped(role: str, facts: HostFacts) -> bool:
    if role == "lb":
        return not (facts.nginx_active and facts.site_enabled)
    return not (facts.active or facts.is_restarting if role == "app" else facts.redis_answers)


def remedy_for(
    role: str, facts: HostFacts, health: Health, is_out_of_rotation: bool, is_any_stopped: bool
) -> str | None:
    """Return what to run; None if the host is well, or if its problems name their own remedies.

    `is_any_stopped` means that a service on some host is stopped, which explains errors elsewhere.
    """
    if has_live_run(facts):
        return "wait for the run that holds the deploy lock"
    is_interrupted = facts.unwatched_since or any(slot.is_suspended for slot in facts.slots)
    is_forgotten = is_out_of_rotation and not health.outage
    has_errors = health.outage or health.symptoms
    if (has_errors and is_any_stopped) or health.drift or is_interrupted or is_forgotten:
        return command_for("deploy")
    if role != "redis" and has_errors:
        return (
            f"{command_for('logs')}, and if the errors began with a release, "
            f"{command_for('rollback')}"
        )
    return None
