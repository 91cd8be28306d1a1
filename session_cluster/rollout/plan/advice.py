"""The commands that refusals advise, with every option that they need to work as printed."""

from roles.profile import Profile


def deploy_command(profile: Profile) -> str:
    return f"`session-cluster deploy INVENTORY --data session_profile={profile}`"


def stop_draining_command(active: Profile) -> str:
    """`drain` needs the active slots' profile, and the settings of a refused swap have another."""
    return (
        f"`session-cluster drain INVENTORY --data session_profile={active} "
        "--data allow_session_loss=true`"
    )
