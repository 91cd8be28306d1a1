"""The advice in the rollout's error messages. Suggested commands have all required options."""

from roles.agent.slots.reasons import Code
from roles.profile import Profile
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import Problem, Slot, Step


def deploy_command(profile: Profile) -> str:
    return f"`session-cluster deploy INVENTORY --data session_profile={profile}`"


def stop_draining_command(active: Profile) -> str:
    """Return the command that stops the draining JVMs, even if that ends their sessions.

    `active` is the site's current session profile. The `drain` command requires the setting
    session_profile to match `active`, but the user may already have changed the setting for the
    next deploy. So the returned command overrides the setting.
    """
    return (
        f"`session-cluster drain INVENTORY --data session_profile={active} "
        "--data allow_session_loss=true`"
    )


ALLOW_LOSS = "If these sessions may end, add `--data allow_session_loss=true`."
SWAP_WITHOUT_MOVE_ADVICE = (
    "To swap without moving them, add `--data handover=false`: they then drain. On a server that "
    "restarts in place, they end, which needs `--data allow_session_loss=true`. "
    f"{Limit.CANNOT_MOVE}"
)
RELEASE_FIX_FIRST = (
    "These sessions hold the running release's objects, so release a fix before the swap: run "
    f"{deploy_command(Profile.STICKY)}, and wait until the draining slots have stopped"
)


def breaks_new_visitors(reason: str, is_doubtful: bool) -> str:
    if is_doubtful:
        return (
            f"The sessions show that new visitors may fail in `clustered`, because {reason}. If "
            "the app refills that value whenever it is missing, add `--data handover=false`. "
            f"{Limit.NEW_VISITORS_FAIL}"
        )
    return (
        f"The sessions show that new visitors would fail in `clustered`, because {reason}. "
        f"{Limit.NEW_VISITORS_FAIL}"
    )


def unfit_for_redis(slot: Slot, reason: str) -> str:
    return (
        f"The sessions on {slot} can't move into Redis, because {reason}. "
        f"{SWAP_WITHOUT_MOVE_ADVICE}"
    )


def unfit_for_memory(slot: Slot, reason: str) -> str:
    return (
        f"The sessions in Redis can't move to {slot}, because {reason}. {SWAP_WITHOUT_MOVE_ADVICE}"
    )


def refusals_as_failures(step: Step, problems: list[Problem]) -> list[Problem]:
    """If a slot has refused a swap to `clustered`, report a failure with advice."""
    slots = {slot.server: slot for slot in step.slots}
    return [
        Problem(each.host, _swap_refusal(slots[each.host], each)) if each.is_refusal else each
        for each in problems
    ]


def _swap_refusal(slot: Slot, problem: Problem) -> str:
    # The old JVM serializes the sessions for the test and for the move, so a fix of a class in the
    # new release comes too late. A fix of the app's serializer doesn't.
    reason, fitness = problem.reason, slot.redis_fitness
    # A reason that equals the inspection's finding comes from Java's serialization too.
    if problem.code is Code.CLASS_OBSTACLE or reason == fitness.fault:
        reason = f"{reason}. {RELEASE_FIX_FIRST}"
    if problem.breaks_new_visitors:
        return breaks_new_visitors(reason, bool(fitness.fault) and fitness.is_doubtful)
    return unfit_for_redis(slot, reason)
