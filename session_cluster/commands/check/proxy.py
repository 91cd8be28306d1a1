"""Finds cookies, redirects, links and WebSockets that only work without a proxy."""

import re
from base64 import b64encode
from collections.abc import Iterator
from secrets import token_bytes

import httpx

from session_cluster.commands.check.browser import Browser
from session_cluster.commands.check.instance import LocalApp
from session_cluster.commands.check.report import Finding
from session_cluster.commands.check.settings import SITE_NAME
from session_cluster.shared.visits.visitor import rebuild_cookie_header

ORIGIN = re.compile(r"(http|ws)(s?)://([\w.-]+|\[::1\])(:\d+)?", re.IGNORECASE)
# Matches a URL in quotes, as in an HTML attribute or a script. A URL without quotes is assumed to
# be page text, which the browser doesn't request. The pattern also matches ws:// without a host, to
# find scripts such as `"ws://" + location.host`.
QUOTED = re.compile(rf"""["'`]({ORIGIN.pattern}|ws://)""", re.IGNORECASE)
LOCAL = re.compile(r"localhost|127\.[\d.]+|0\.0\.0\.0|\[::1\]")
RELATIVE = "Use a relative URL, or build it from the request (ServletUriComponentsBuilder)."
SWITCHING_PROTOCOLS = 101


def response_findings(response: httpx.Response) -> Iterator[Finding]:
    """Yield the problems of a response that has come through nginx."""
    site = response.request.url
    request = f"{response.request.method} {site.path}"
    for header in response.headers.get_list("set-cookie"):
        yield from _cookie_findings(header, site)
    target = ORIGIN.match(response.headers.get("location", ""))
    if target and _bypasses(target[0], site):
        problem = (
            f"{request} redirects to {target[0]}, but the site is {site.scheme}://{site.host}."
        )
        yield Finding("redirect", problem, RELATIVE)
    if re.search("html|javascript", response.headers.get("content-type", "")):
        for url, *_ in QUOTED.findall(response.text):
            chooses_scheme = url == "ws://" and "wss:" in response.text
            if _bypasses(url, site) and not chooses_scheme:
                is_socket = url.startswith("ws")
                yield Finding(
                    "websocket" if is_socket else "redirect",
                    f"A page refers to {url}, but the site is {site.scheme}://{site.host}.",
                    "Build the URL from the page's location." if is_socket else RELATIVE,
                    request,
                    "warning",
                )


def _bypasses(url: str, site: httpx.URL) -> bool:
    """Return whether a URL is meant for the site, but doesn't use the site's public address.

    That is the case for a local address such as localhost, and for the site's host name with the
    wrong scheme or port.
    """
    origin, is_https = ORIGIN.match(url.lower()), site.scheme == "https"
    if origin is None:
        return is_https
    _, secure, host, port = origin.groups()
    has_same_scheme = bool(secure) == is_https
    is_same = has_same_scheme and port in (None, ":443" if is_https else ":80")
    return not is_same if host == site.host else bool(LOCAL.fullmatch(host))


def _cookie_findings(header: str, site: httpx.URL) -> Iterator[Finding]:
    cookie, *parts = (part.strip().partition("=") for part in header.split(";"))
    attributes = {name.lower(): value.lower() for name, _, value in parts}
    rejected = f"Browsers reject the cookie {cookie[0]}"
    domain = attributes.get("domain", "").lstrip(".")
    if domain and not f".{site.host}".endswith(f".{domain}"):
        may_be_right = site.host == SITE_NAME and not LOCAL.fullmatch(domain)
        yield Finding(
            "cookie",
            f"{rejected}: it has Domain={domain}, but the site is {site.host}.",
            "Remove the cookie's domain, or set server_names to the site's real name.",
            severity="warning" if may_be_right else "error",
        )
    if "secure" in attributes and site.scheme == "http":
        problem = f"{rejected}: it is Secure, but the site uses HTTP."
        yield Finding("cookie", problem, "Set tls, or trusted_proxies if a proxy ends TLS.")
    if attributes.get("samesite") == "none" and "secure" not in attributes:
        problem = f"{rejected}: it has SameSite=None, but is not Secure."
        yield Finding("cookie", problem, "Make it Secure, and use HTTPS.")


def socket_endpoints(browser: Browser, instance: LocalApp) -> dict[str, int]:
    """Return the status of a handshake with each of the app's WebSocket endpoints."""
    paths = [name for kind, name, _ in instance.ask("components") if kind == "socket"]
    return {path: _handshake(browser, path) for path in sorted(paths)}


def _handshake(browser: Browser, pattern: str) -> int:
    # SockJS serves the raw WebSocket at /websocket below the endpoint's path.
    path = re.sub(r"\{.*?\}|\*", "1", pattern.replace("/**", "/websocket")).lstrip("/")
    headers = {
        "Connection": "Upgrade",
        "Upgrade": "websocket",
        "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": b64encode(token_bytes(16)).decode(),
    }
    url = f"{browser.settings.actuator.site}/{path}"
    request = browser.client.build_request("GET", url, headers=headers)
    rebuild_cookie_header(browser.client, request)
    try:
        response = browser.client.send(request, stream=True)
    except httpx.HTTPError:
        return 0
    response.close()
    return response.status_code


def socket_findings(
    browser: Browser, instance: LocalApp, direct: dict[str, int]
) -> Iterator[Finding]:
    """Report SockJS endpoints, and handshakes that succeed directly but fail through nginx."""
    for path, status in socket_endpoints(browser, instance).items():
        if direct.get(path) == SWITCHING_PROTOCOLS and status != SWITCHING_PROTOCOLS:
            yield Finding(
                "websocket",
                f"The WebSocket {path} opens at localhost, but answers {status or 'nothing'} at "
                f"{browser.client.base_url}.",
                "Check which origins, hosts and client addresses its handshake accepts.",
            )
    for kind, path, handler in instance.ask("components"):
        if kind == "socket" and handler.startswith("SockJs"):
            yield Finding(
                "websocket",
                f"SockJS's fallback to HTTP at {path} needs all requests on the same server.",
                "In clustered, let clients use only the transport websocket.",
                severity="warning",
            )
