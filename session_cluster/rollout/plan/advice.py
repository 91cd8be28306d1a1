"""Builds the commands that error messages suggest, with all options needed to run as printed."""

from roles.profile import Profile


def deploy_command(profile: Profile) -> str:
    return f"`session-cluster deploy INVENTORY --data session_profile={profile}`"


def stop_draining_command(active: Profile) -> str:
    """Return the command that stops the draining JVMs, even if that ends their sessions.

    `drain` must be given the session profile that is running. The command sets it explicitly,
    because the user's settings name the other profile if a change of the profile was just refused.
    """
    return (
        f"`session-cluster drain INVENTORY --data session_profile={active} "
        "--data allow_session_loss=true`"
    )
