"""The further folders that an app may write to, and its working directory."""

import re
from pathlib import PurePosixPath

from roles.app.paths import AppPaths
from roles.engine.setting_types import RESERVED

# Nothing that systemd or a shell would interpret, and no . or .. as a name.
PLAIN = re.compile(r"(/\w[\w.+-]*)+")
# The sandbox hides these, or replaces them by the slot's own.
HIDDEN = re.compile(r"/(home|root|tmp|var/tmp)(/.*)?")
IN_A_HOME = re.compile(r"(/home/[^/]+|/root)/.+")
SYSTEM = re.compile(
    r"/(bin|boot|dev|etc|lib(32|64|x32)?|proc|run|sbin|snap|sys|usr)(/.*)?"
    r"|/var/(backups|lock|mail|run|spool|(cache|lib|log)/session-cluster[^/]*)(/.*)?"
    r"|/(opt|var|var/cache|var/lib|var/log)"
)
OF_A_PROGRAM = re.compile(r"/var/(?:cache|lib|log)/([^/]+)")


def checked_folder(given: str, paths: AppPaths) -> str:
    """Return a folder without its last slash; raises ValueError with what is accepted."""
    folder = given.removesuffix("/")
    program = OF_A_PROGRAM.match(folder)
    if (
        given == "/"
        or SYSTEM.fullmatch(folder)
        or (program and program[1] in RESERVED)
        or folder == paths.home
        or f"{folder}/".startswith((f"{paths.releases}/", f"{paths.current}/"))
    ):
        reason = "belongs to the system or the kit"
    elif HIDDEN.fullmatch(folder) and not IN_A_HOME.fullmatch(folder):
        reason = "is hidden from the app, which sees no whole home folder, nor the host's /tmp"
    elif not PLAIN.fullmatch(folder):
        reason = "is not an absolute path of letters, digits and . _ + -"
    else:
        return folder
    raise ValueError(f"folders such as /srv/uploads, but {given!r} {reason}")


def checked_working_directory(given: str, paths: AppPaths) -> str:
    """Return a working directory for app_user; raises ValueError with what is accepted."""
    directory = PurePosixPath("/", given.lstrip("/"))
    of_the_kit = (paths.home, paths.configuration, paths.state)
    if ".." in directory.parts:
        reason = "has .. in it"
    elif any(map(directory.is_relative_to, ("/tmp", "/var/tmp"))):
        reason = "is hidden from the app, which gets a /tmp of its own"
    elif any(map(directory.is_relative_to, of_the_kit)):
        reason = "belongs to the kit"
    else:
        return str(directory)
    raise ValueError(f"a folder such as /home/ubuntu/shop, but {given!r} {reason}")
