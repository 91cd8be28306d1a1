"""The commands that run a pyinfra script, in the order of `session-cluster --help`.

The command line and the validation of pyinfra's options derive from this list.
"""

from os.path import isfile, samefile

from roles.engine.command import Command

COMMANDS = (
    DEPLOY := Command("deploy", "Deploy the app and everything it needs.", revision="new"),
    STATUS := Command(
        "status",
        "Show what every host runs, and its health.",
        changes_hosts=False,
        hosts="all",
        needs_ssh=False,
    ),
    HISTORY := Command(
        "history",
        "Show past runs, and the releases for a rollback.",
        changes_hosts=False,
        hosts="all",
        needs_ssh=False,
    ),
    ROLLBACK := Command(
        "rollback", "Return to the previous release and settings.", revision="earlier"
    ),
    DRAIN := Command("drain", "Move visitors from old JVMs to the active release now."),
    Command("backup", "Back up the sessions and certificates.", changes_hosts=False, hosts="all"),
    Command("restore", "Restore a backup.", hosts="all"),
    PATCH := Command("patch", "Update packages and reboot, one host at a time."),
    DRILL := Command("drill", "Cause failures, and report what visitors notice."),
    ROTATE := Command(
        "rotate",
        "Replace the passwords of Redis.",
        revision="same",
        renews_passwords=True,
        noun="rotation",
    ),
    Command(
        "retire",
        "Clean up a host that you removed from the inventory.",
        hosts="retired",
        needs_ssh=False,
    ),
    Command("unlock", "Release the deploy lock by hand.", hosts="any", needs_ssh=False),
)


def command_of(path: str) -> Command | None:
    """Return the command whose script is at `path`; None for any other file.

    Compares files, not names, because a user's script may have the same name as a script of the
    kit.
    """
    return next((each for each in COMMANDS if isfile(path) and samefile(path, each.script)), None)
