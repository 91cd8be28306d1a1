"""Reconstructs a load balancer's previous nginx site files, so that a deploy can roll back.

The texts come from the facts that the kit gathered from the host before making changes.
"""

from roles.engine.installed_files import checksum
from roles.engine.templates import render
from roles.lb.facts import LbFacts
from roles.lb.files import SOCKET_OPTIONS, managed_ports
from roles.lb.includes import matches
from roles.lb.paths import nginx_default_file
from roles.lb.settings import LbSettings

# The previous files are recovered from the output of `nginx -T`, which doesn't reliably show how
# many line breaks end a file. `_with_checksum` therefore appends 0, 1, 2, ... line breaks until the
# text matches the file's known checksum. It gives up after this many attempts.
LINE_BREAK_ATTEMPTS = 10


def previous_site(settings: LbSettings, facts: LbFacts) -> dict[str, str | None]:
    """Return the previous text of each site file by path; None for a file that didn't exist.

    If any text can't be recovered, the result is empty. A partial restore wouldn't work, because
    the operator's server blocks (nginx_site) and the kit's server block depend on each other.
    """
    paths, texts = settings.paths, facts.nginx_files
    own = _with_checksum(texts.get(paths.own_site_link, ""), facts.own_site_sum)
    if paths.site_link not in texts or (facts.own_site_sum and own is None):
        return {}
    new_defaults = map(nginx_default_file, managed_ports(settings))
    defaults = [path for path in texts if matches(paths.nginx_default_files, path)]
    return {
        **dict.fromkeys(new_defaults),
        **{path: texts[path].rstrip("\n") + "\n" for path in defaults},
        paths.site_file: texts[paths.site_link].rstrip("\n") + "\n",
        paths.own_site_file: own,
        paths.socket_unit_options: render(SOCKET_OPTIONS, **paths.variables) if own else None,
    }


def _with_checksum(printed: str, expected: str | None) -> str | None:
    texts = (printed.rstrip("\n") + "\n" * count for count in range(LINE_BREAK_ATTEMPTS))
    return next((text for text in texts if checksum(text) == expected), None)
