"""Decides which headers the app gets from a location of nginx_site.

The app believes the forwarded headers, so they never come from a visitor. docs/own-nginx.md has
the rules.
"""

import re
from collections.abc import Mapping

from roles.lb.syntax import Directive

# What a visitor, or a proxy in front of nginx, has claimed.
CLAIMED = re.compile(r"(?i)\$\{?(http_(x_forwarded_\w+|x_real_ip|forwarded))\}?")
ADDS_TO_CLAIM = re.compile(r"\$\{?proxy_add_x_forwarded_for\b")
# Values that say less than the kit's own, which know trusted_proxies.
USUAL = re.compile(r"(?i)\$(host(:\$server_port)?|scheme|server_port|proxy_host)|.*\$\{?http_.*")


def stated_headers(location: Directive) -> dict[str, str]:
    """Return the values of the headers that apply in a location, by their names in lower case."""
    headers = location.inherited("proxy_set_header")
    return {header.value.lower(): "".join(header.values[1:2]) for header in headers}


def _unusual(stated: Mapping[str, str], *names: str) -> str:
    """Return the first value that tells something else than nginx has seen."""
    values = (stated.get(name, "") for name in names)
    return next((value for value in values if value and not USUAL.fullmatch(value)), "")


def origin(stated: Mapping[str, str], variable: str) -> dict[str, str]:
    """Return the site that a visitor has asked for. Without a port, that follows from the rest."""
    scheme = _unusual(stated, "x-forwarded-proto")
    host = _unusual(stated, "x-forwarded-host", "host")
    has_port = "x-forwarded-port" in stated or not (scheme or host)
    return {
        "Scheme": scheme or f"{variable}_scheme",
        "Host": host or f"{variable}_host",
        "Port": _unusual(stated, "x-forwarded-port") or (f"{variable}_port" if has_port else ""),
        "Prefix": _unusual(stated, "x-forwarded-prefix"),
    }


def forwarded_headers(
    stated: Mapping[str, str], variable: str, has_proxies: bool
) -> dict[str, str]:
    """Return the value of each header that describes the visitor's request; "" sends none."""
    asked = origin(stated, variable)
    kits = {
        "Host": asked["Host"],
        "X-Real-IP": "$remote_addr",
        "X-Forwarded-For": "$remote_addr",
        "X-Forwarded-Host": asked["Host"],
        "X-Forwarded-Port": asked["Port"],
        "X-Forwarded-Proto": asked["Scheme"],
        "X-Forwarded-Prefix": "",
        "X-Forwarded-Ssl": "",
        "Forwarded": "",
    }
    headers = {
        name: _value(stated.get(name.lower()), value, has_proxies) for name, value in kits.items()
    }
    # The header may be missing, or name another site than the one that nginx has chosen.
    headers |= {name: f"{variable}_host" for name in headers if headers[name] == "$http_host"}
    return headers | {"Host": headers["Host"] or kits["Host"]}


def _value(stated: str | None, kits: str, has_proxies: bool) -> str:
    if stated is None or "$proxy_host" in stated or (has_proxies and USUAL.fullmatch(stated)):
        return kits
    if CLAIMED.fullmatch(stated):
        return ""
    if CLAIMED.search(stated) or ADDS_TO_CLAIM.search(stated):
        return kits
    return stated
