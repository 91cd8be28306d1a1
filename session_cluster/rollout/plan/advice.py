"""Builds the commands suggested in error messages, including all required options."""

from roles.profile import Profile


def deploy_command(profile: Profile) -> str:
    return f"`session-cluster deploy INVENTORY --data session_profile={profile}`"


def stop_draining_command(active: Profile) -> str:
    """Return the command that stops the draining JVMs, even if that ends their sessions.

    `active` is the site's current session profile (sessions in memory or in Redis). The `drain`
    command requires the setting session_profile to match `active`, but the user may already have
    changed the setting for the next deploy. So the returned command overrides the setting.
    """
    return (
        f"`session-cluster drain INVENTORY --data session_profile={active} "
        "--data allow_session_loss=true`"
    )
