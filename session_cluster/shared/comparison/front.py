"""Compares the running and the desired nginx site: host names, ports, HTTPS and limits."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from roles.lb.existing_sites import http_blocks, listens_of, names_of
from roles.lb.facts import LbFacts
from roles.lb.paths import LbPaths
from roles.lb.settings import LbSettings
from roles.lb.syntax import Directive, parse
from session_cluster.shared.comparison.app_changes import listed_changes

ANY_NAME = "any name"
# The nginx directives to compare, each with a label. If a directive changes, the deploy's plan
# shows the label. Most labels are the names of the kit's corresponding settings.
SETTINGS = {
    "client_max_body_size": "upload_limit_mb",
    "proxy_read_timeout": "read_timeout",
    "set_real_ip_from": "trusted_proxies",
    "limit_conn": "the limits per address",
    "ssl_certificate": "the certificate",
}


@dataclass(frozen=True)
class Front:
    """A site's public host names, ports and use of HTTPS. A site without names gets ANY_NAME."""

    names: frozenset[str]
    ports: frozenset[int]
    has_https: bool

    def shares_a_name(self, other: "Front") -> bool:
        return not self.names.isdisjoint(other.names)

    def __str__(self) -> str:
        return ", ".join(sorted(self.names))


def _front_of(servers: Iterable[Directive], paths: LbPaths) -> Front:
    servers = [each for each in servers if paths.check_name not in names_of(each)]
    names = {name.lower() for each in servers for name in names_of(each)} - {"_", ""}
    listens = [listen for each in servers for listen in listens_of(each)]
    has_https = any("ssl" in each.options for each in listens)
    return Front(
        frozenset(names or [ANY_NAME]), frozenset(each.port for each in listens), has_https
    )


def running_front(paths: LbPaths, facts: LbFacts) -> Front | None:
    """Return the deployed site's `Front`; None if the site is missing or `nginx -T` failed."""
    text = facts.nginx_files.get(paths.own_site_link) or facts.nginx_files.get(paths.site_link, "")
    front = _front_of(http_blocks(parse(text), "server"), paths)
    return front if front.ports else None


def desired_front(settings: LbSettings) -> Front:
    if settings.own_site:
        return _front_of(settings.own_site.servers, settings.paths)
    names = frozenset(map(str.lower, settings.server_names or [ANY_NAME]))
    return Front(names, frozenset(settings.listen_ports), settings.uses_tls)


def front_changes(before: Front, after: Front) -> Iterator[str]:
    if before.names != after.names:
        yield f"The site answers for {after}, instead of {before}."
    if after.has_https and not before.has_https:
        yield "HTTPS is switched on."
    if before.has_https and not after.has_https:
        yield "HTTPS is switched off. If the kit manages the certificate, it deletes it."
    old, new = (dict.fromkeys(map(str, each.ports)) for each in (before, after))
    yield from listed_changes("Ports of nginx", old, new)


def site_file_changes(before: str, after: str) -> Iterator[str]:
    """Yield a line with the settings that differ between two versions of the kit's site file."""
    return listed_changes("nginx", _shown_settings(before), _shown_settings(after))


def _shown_settings(text: str) -> dict[str, set[str]]:
    found: dict[str, set[str]] = {}
    for server in http_blocks(parse(text), "server"):
        for each in server.named(*SETTINGS):
            found.setdefault(SETTINGS[each.name], set()).add(" ".join(each.values))
    if ages := set(re.findall(r"max-age=[1-9]\d*", text)):
        found["hsts_seconds"] = ages
    if checksum := re.search("^# Certificate: (.+)", text, re.MULTILINE):
        found.setdefault("the certificate", set()).add(checksum[1])
    return found
