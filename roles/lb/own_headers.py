"""Decides which headers the app gets from a location of the operator's file (nginx_site).

The app trusts the forwarded headers, so a visitor must not be able to set them.
.github/details/nginx.md has the rules.
"""

import re
from collections.abc import Mapping

from roles.lb.syntax import Directive

# Matches the variables for incoming forwarded headers, which a visitor can forge.
INCOMING_FORWARDED_HEADER = re.compile(r"(?i)\$\{?(http_(x_forwarded_\w+|x_real_ip|forwarded))\}?")
APPENDS_FORWARDED_FOR = re.compile(r"\$\{?proxy_add_x_forwarded_for\b")
# Matches the usual values of `proxy_set_header`, such as $host, $scheme or $http_host. These values
# can be wrong behind another proxy. For example, if that proxy terminates TLS, $scheme is "http"
# for an HTTPS visitor. The kit then uses its own variable instead, such as $shop_scheme.
USUAL = re.compile(r"(?i)\$(host(:\$server_port)?|scheme|server_port|proxy_host)|.*\$\{?http_.*")


def stated_headers(location: Directive) -> dict[str, str]:
    """Map lower-case header names to the `proxy_set_header` values that apply in a location."""
    headers = location.inherited("proxy_set_header")
    return {header.value.lower(): "".join(header.values[1:2]) for header in headers}


def _custom_value(stated: Mapping[str, str], *names: str) -> str:
    """Return the first value that doesn't match USUAL among the headers in `names`, or ""."""
    values = (stated.get(name, "") for name in names)
    return next((value for value in values if value and not USUAL.fullmatch(value)), "")


def origin(stated: Mapping[str, str], variable: str) -> dict[str, str]:
    """Return nginx expressions for the scheme, host, port and prefix that a visitor requested.

    `stated` comes from `stated_headers`. `variable` is the prefix of the kit's nginx variables,
    such as $shop. If the returned port is "", the kit's server block derives the port from the host
    and the scheme.
    """
    scheme = _custom_value(stated, "x-forwarded-proto")
    host = _custom_value(stated, "x-forwarded-host", "host")
    has_port = "x-forwarded-port" in stated or not (scheme or host)
    return {
        "Scheme": scheme or f"{variable}_scheme",
        "Host": host or f"{variable}_host",
        "Port": _custom_value(stated, "x-forwarded-port")
        or (f"{variable}_port" if has_port else ""),
        "Prefix": _custom_value(stated, "x-forwarded-prefix"),
    }


def forwarded_headers(
    stated: Mapping[str, str], variable: str, has_proxies: bool
) -> dict[str, str]:
    """Return the values of Host and the forwarded headers; nginx omits a header that is ""."""
    requested = origin(stated, variable)
    defaults = {
        "Host": requested["Host"],
        "X-Real-IP": "$remote_addr",
        "X-Forwarded-For": "$remote_addr",
        "X-Forwarded-Host": requested["Host"],
        "X-Forwarded-Port": requested["Port"],
        "X-Forwarded-Proto": requested["Scheme"],
        "X-Forwarded-Prefix": "",
        "X-Forwarded-Ssl": "",
        "Forwarded": "",
    }
    headers = {
        name: _value(stated.get(name.lower()), value, has_proxies)
        for name, value in defaults.items()
    }
    # Replace $http_host with the kit's host variable. A request's Host header may be missing, or
    # may name a different site from the server block that nginx has selected.
    headers |= {name: f"{variable}_host" for name in headers if headers[name] == "$http_host"}
    return headers | {"Host": headers["Host"] or defaults["Host"]}


def _value(stated: str | None, default: str, has_proxies: bool) -> str:
    if stated is None or "$proxy_host" in stated or (has_proxies and USUAL.fullmatch(stated)):
        return default
    if INCOMING_FORWARDED_HEADER.fullmatch(stated):
        return ""
    if INCOMING_FORWARDED_HEADER.search(stated) or APPENDS_FORWARDED_FOR.search(stated):
        return default
    return stated
