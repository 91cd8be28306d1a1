"""Describes how a hand-made site will behave differently once the kit has taken it over."""

import re
from collections.abc import Iterator, Sequence

from roles.app.artifact import Artifact
from roles.app.dependencies import has_library
from roles.lb.own_site import OwnSite, has_tls

FORWARDED_HEADERS = (
    "If a CDN or another proxy is in front, set trusted_proxies first. Otherwise the app loses the "
    "visitor's address and scheme, because X-Forwarded-* headers no longer pass through nginx."
)
READS_FORWARDED_HEADER = re.compile(r"\$http_(x_forwarded|x_real_ip|forwarded|cf_)", re.IGNORECASE)
REPLACED = ("proxy_next_upstream", "proxy_connect_timeout", "proxy_read_timeout")


def actuator_difference(artifact: Artifact, public_endpoints: Sequence[str]) -> Iterator[str]:
    if has_library(artifact, "spring-boot-actuator"):
        exceptions = f", except {' and '.join(public_endpoints)}" if public_endpoints else ""
        yield f"Visitors get 404 for Actuator's endpoints{exceptions} (public_endpoints)."


def may_be_behind_proxy(own: OwnSite) -> bool:
    """Return whether the nginx file suggests that a CDN or another proxy is in front.

    A site without TLS also gives True, because a proxy in front may be terminating TLS. A result of
    False doesn't rule out a proxy, since a CDN may leave no trace in nginx's configuration.
    """
    servers = own.app_servers
    has_real_ip = any(each.inherited("set_real_ip_from") for each in servers)
    reads_headers = any(READS_FORWARDED_HEADER.search(each.written) for each in servers)
    return has_real_ip or reads_headers or not any(map(has_tls, servers))


def replaced_directives(own: OwnSite) -> Iterator[str]:
    if used := [name for name in REPLACED if any(e.location.inherited(name) for e in own.passes)]:
        yield (
            f"The kit's retries and time limits replace {', '.join(used)}, except for a longer "
            "read timeout: docs/nginx.md."
        )
