"""Finds load balancer settings that are valid alone, but not together."""

import re
from collections.abc import Iterator
from os import R_OK, access
from os.path import isfile

from roles.engine.errors import RefusedError
from roles.lb.own_pages import read_own_page
from roles.lb.settings import LbSettings
from roles.lb.tls_settings import KNOWN_TO_NGINX, ON_THE_HOST
from roles.lb.upstream import variable_name


def lb_settings_contradiction(settings: LbSettings) -> str | None:
    """Return an error message for the first contradiction; None if there is none."""
    return next(_contradictions(settings), None)


def _contradictions(settings: LbSettings) -> Iterator[str]:
    has_own_certificate = settings.nginx_site and settings.has_certificate_on_hosts
    if settings.uses_tls and settings.site_host is None and not has_own_certificate:
        yield (
            f'tls is "{settings.tls}" and server_names has no full name, which certificates need: '
            'add the one that visitors use, such as ["shop.example"].'
        )
    if settings.tls == "acme":
        yield from _acme_name_errors(settings)
    yield from _certificate_file_errors(settings)
    yield from _static_folder_errors(settings)
    if settings.adopt_nginx and not settings.nginx_site:
        yield (
            "adopt_nginx is set, but nginx_site is not, so the old site's rules would be gone: set "
            "it, or remove adopt_nginx and adopt_apps once the adoption is over."
        )
    if settings.hsts_seconds and not settings.uses_tls:
        yield (
            'hsts_seconds is set and tls is "off": browsers accept HSTS over HTTPS only. Set tls, '
            "or send the header from the proxy that terminates TLS."
        )
    if settings.proxy_protocol and not settings.trusted_proxies:
        yield (
            "proxy_protocol is true and trusted_proxies is empty: add the addresses of the proxies "
            "that use this protocol."
        )
    for status, page in settings.error_pages.items():
        if not isfile(page):
            yield f"error_pages has {page!r} for {status}, but this machine has no such file."
        elif not access(page, R_OK):
            yield f"error_pages has {page!r} for {status}, which can't be read: make it readable."
        else:
            try:
                read_own_page(page)
            except RefusedError as error:
                yield str(error)


def challenges_error(settings: LbSettings, load_balancers: int) -> str | None:
    """Report why load balancers can't forward ACME challenges to each other; None if they can."""
    if settings.tls != "acme" or not settings.proxy_protocol or load_balancers == 1:
        return None
    return (
        'tls is "acme" and proxy_protocol is true: nginx can\'t forward challenges to other load '
        'balancers with that protocol. Use tls = "files", or one load balancer.'
    )


def _static_folder_errors(settings: LbSettings) -> Iterator[str]:
    own, name = settings.own_site, f"{variable_name(settings)}_static"
    words = (
        (word for each in own.tree.below("root", "alias") for word in each.values) if own else ()
    )
    is_served = any(re.search(rf"\$\{{?{name}\b", word) for word in words)
    if settings.static_folder and not is_served:
        yield (
            f"static_folder is set, but nothing serves it: add `root ${name};` to a location in "
            "nginx_site (docs/nginx.md)."
        )
    if is_served and not settings.static_folder:
        yield f"{settings.nginx_site} serves ${name}, but static_folder is not set: set it."


def _acme_name_errors(settings: LbSettings) -> Iterator[str]:
    for name in settings.server_names:
        if name.startswith("*.") or name.replace(".", "").isdecimal():
            kind = "a wildcard" if name.startswith("*.") else "an address"
            yield (
                f'tls is "acme" and server_names has {name}, {kind}: these certificates are for '
                'single names only. List the names, or use tls = "files".'
            )


def _certificate_file_errors(settings: LbSettings) -> Iterator[str]:
    files = {"tls_certificate": settings.tls_certificate, "tls_key": settings.tls_key}
    supplied = [name for name, file in files.items() if file]
    if settings.tls != "files":
        for name in supplied:
            yield f'{name} is set and tls is "{settings.tls}": it needs tls = "files".'
        return
    if settings.nginx_site and set(files.values()) == {KNOWN_TO_NGINX}:
        return
    for name, file in files.items():
        if not file:
            yield f'tls is "files" and {name} is not set: set it to the path of a PEM file.'
    on_hosts = [name for name, file in files.items() if file.startswith(ON_THE_HOST)]
    if len(on_hosts) == 1:
        other = next(name for name in files if name not in on_hosts)
        yield (
            f'{on_hosts[0]} is on the load balancers ("{ON_THE_HOST}…") and {other} is not: keep '
            "both in the same place."
        )
    for name in on_hosts:
        if not files[name].removeprefix(ON_THE_HOST).startswith("/"):
            yield f"{name} is {files[name]!r}: expected an absolute path after {ON_THE_HOST}."
