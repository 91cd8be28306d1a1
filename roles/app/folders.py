"""The further folders that an app may write to."""

import re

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
