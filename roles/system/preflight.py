"""Checks a host's system, its sshd and its disks."""

from roles.system.facts import SystemFacts

SUPPORTED = {"debian": ("12", "13")}
ACCEPTED_UNTESTED = {"ubuntu": ("22.04", "24.04", "26.04")}
# The free disk space needed to install the packages of a role, with some reserve.
FREE_MB = 300
# The free inodes needed for those packages; a JRE alone has hundreds of files.
FREE_INODES = 5000
# The lowest usable MaxSessions of sshd. A deploy needs four sessions on one SSH connection:
# one to renew the deploy lock, one for an upload, and two for scripts.
MIN_SSH_SESSIONS = 4


def untested(facts: SystemFacts) -> bool:
    return facts.system_version in ACCEPTED_UNTESTED.get(facts.system, ())


def wrong_system(facts: SystemFacts) -> str | None:
    if facts.system_version not in SUPPORTED.get(facts.system, ()) and not untested(facts):
        return (
            f"it runs {facts.system} {facts.system_version}: expected Debian 12 or 13 "
            "(Ubuntu LTS is accepted, untested)."
        )
    if facts.init != "systemd":
        return f"its PID 1 is {facts.init}: expected systemd."
    return None


def too_few_sessions(facts: SystemFacts) -> str | None:
    if facts.max_sessions is None or facts.max_sessions >= MIN_SSH_SESSIONS:
        return None
    return (
        f"its sshd allows {facts.max_sessions} sessions per connection, and the deploy needs "
        f"{MIN_SSH_SESSIONS}: set MaxSessions to 10, the default, and reload ssh."
    )


def not_root(facts: SystemFacts) -> str | None:
    """Return an error if commands don't run as root on the host; otherwise None."""
    if facts.user == "root":
        return None
    return (
        f"commands run as {facts.user}: expected root; set `_sudo` to True in the inventory for "
        "an SSH user with sudo."
    )


def disk_error(facts: SystemFacts, lacks_role: bool, release_mb: int) -> str | None:
    """Return an error if a host lacks the space or inodes for new packages or for the release."""
    needed = {"/etc": 1, "/var": FREE_MB if lacks_role else FREE_MB // 10, "/opt": release_mb}
    for folder, least in needed.items():
        free = facts.free_mb[folder]
        if free < least:
            return f"{folder} has {free} MB free, the deploy needs {least} MB: free up space."
    min_inodes = FREE_INODES if lacks_role else FREE_INODES // 10
    for folder, free in facts.free_inodes.items():
        if free < min_inodes:
            return (
                f"the file system of {folder} has {free} free inodes (df -i), the deploy needs "
                f"{min_inodes}: delete files that you don't need."
            )
    return None
