"""Builds the commands that error messages suggest, with all options needed to run as printed."""

from roles.profile import Profile


def deploy_command(profile: Profile) -> str:
    return f"`session-cluster deploy INVENTORY --data session_profile={profile}`"


def stop_draining_command(active: Profile) -> str:
    """Return the command that stops the draining JVMs, even if that ends their sessions.

    `active` is the session profile that the site runs with (sessions in memory or in Redis).
    `drain` requires the setting session_profile to match `active`. The user may have just edited
    that setting for a deploy that was then refused. So the command overrides the setting.
    """
    return (
        f"`session-cluster drain INVENTORY --data session_profile={active} "
        "--data allow_session_loss=true`"
    )
