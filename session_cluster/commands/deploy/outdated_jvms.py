"""Refuses a run that would need an order for a JVM with an outdated library (library/README.md)."""

from roles.app.facts import AppFacts
from roles.profile import Profile
from session_cluster.rollout.plan.advice import ALLOW_LOSS, deploy_command


def outdated_jvm_error(facts: AppFacts, next_profile: Profile) -> str | None:
    for slot in (each for each in facts.slots if each.is_outdated):
        jvm = f"version 0.5.0 of the kit or an earlier one has started the JVM in {slot.name}"
        # Any restart would pair that JVM with one of the current library.
        if slot.is_shared or (facts.has_move_order and facts.slot("draining").process):
            return (
                f"{jvm}, and sessions are still moving between the two slots. Finish the swap or "
                "the release with that version, or wait until the draining slot has stopped. "
                f"{ALLOW_LOSS}"
            )
        # It would get the requests of new sessions in Redis, and would have to forward them.
        if slot.prefixes and slot.profile.saves_sessions and next_profile.in_redis:
            return (
                f"{jvm}, which has taken sessions out of Redis. Before you swap, run "
                f"{deploy_command(Profile.STICKY)}, and wait until that JVM has drained. "
                f"{ALLOW_LOSS}"
            )
    return None
