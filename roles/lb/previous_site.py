"""The server blocks that a load balancer had before a run, so that the run can put them back."""

from roles.engine.installed_files import checksum
from roles.engine.templates import render
from roles.lb.facts import LbFacts
from roles.lb.files import SOCKET_OPTIONS, managed_ports
from roles.lb.includes import matches
from roles.lb.paths import nginx_default_file
from roles.lb.settings import LbSettings

# `nginx -T` doesn't show how many line breaks end its last file.
MOST_LINE_BREAKS = 10


def previous_site(settings: LbSettings, facts: LbFacts) -> dict[str, str | None]:
    """Return each file's text by its path, or None if it didn't exist; nothing if one is unknown.

    The operator's blocks and the kit's come back together, because each relies on the other.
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
    texts = (printed.rstrip("\n") + "\n" * count for count in range(MOST_LINE_BREAKS))
    return next((text for text in texts if checksum(text) == expected), None)
