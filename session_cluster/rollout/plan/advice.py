"""The advice in the rollout's error messages. Suggested commands have all required options."""

from roles.profile import Profile
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import Slot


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


SWAP_WITHOUT_MOVE_ADVICE = (
    "To swap without moving them, add `--data handover=false`: they then drain, or end if the "
    f"server restarts in place. {Limit.CANNOT_MOVE}"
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
