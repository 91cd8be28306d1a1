"""Handles an app that redirects HTTP to HTTPS, on a site whose nginx doesn't serve HTTPS.

Such a site works if a trusted proxy terminates TLS and sends `X-Forwarded-Proto: https`. A test
visitor who connects directly to the app can send that header too. Through nginx it can't, because
nginx accepts the header only from the trusted proxies.
"""

from typing import Any

import httpx

from roles.lb.settings import DEFAULT_PORTS
from session_cluster.shared.cluster.settings import Settings


def may_be_behind_tls(settings: Settings) -> bool:
    """Return whether visitors may use HTTPS although nginx serves only HTTP."""
    return bool(settings.trusted_proxies) and not settings.uses_tls


def https_target(response: httpx.Response) -> httpx.URL | None:
    """Return the target of a redirect from HTTP to HTTPS on the same host; None for others."""
    if response.next_request is None:
        return None
    here, there = response.request.url, response.next_request.url
    is_upgrade = (here.scheme, there.scheme, there.host) == ("http", "https", here.host)
    return there if is_upgrade else None


def https_headers(url: httpx.URL) -> dict[str, str]:
    """Return the headers that tell the app that a visitor uses this HTTPS URL; none for HTTP."""
    if url.scheme != "https":
        return {}
    return {
        "Host": url.netloc.decode(),
        "X-Forwarded-Host": url.netloc.decode(),
        "X-Forwarded-Port": str(url.port or DEFAULT_PORTS["https"]),
        "X-Forwarded-Proto": "https",
    }


class ClientBehindTls(httpx.Client):
    """A direct client of the app that claims to use HTTPS once the app demands it.

    The client begins with HTTP, because the settings don't say whether the proxy terminates TLS.
    """

    def send(self, request: httpx.Request, **options: Any) -> httpx.Response:
        response = self._send_with_origin(request, **options)
        target = https_target(response)
        # A redirect to another path may be the result of the request, which must not run twice.
        if target is None or target.path != request.url.path:
            return response
        response.close()
        self.base_url = self.base_url.copy_with(scheme="https", port=target.port)
        request.url = request.url.copy_with(scheme="https", port=target.port)
        return self._send_with_origin(request, **options)

    def _send_with_origin(self, request: httpx.Request, **options: Any) -> httpx.Response:
        request.headers.update(https_headers(request.url))
        return super().send(request, **options)


def https_advice(settings: Settings) -> str:
    """Explain how a test visitor can reach an app that has redirected it to HTTPS."""
    if not settings.trusted_proxies:
        return (
            "The app requires HTTPS: set tls, or list the proxy that terminates TLS in "
            "trusted_proxies (`session-cluster docs nginx`)"
        )
    cause = "The app requires HTTPS, and test visitors bypass the proxy that terminates TLS"
    if settings.proxy_protocol:
        return f"{cause}. To let them through, have the proxy pass TLS on to nginx, and set tls"
    if settings.nginx_site:
        return f"{cause}. To let them through, add HTTPS to nginx_site, and set tls"
    names = "" if settings.site_host else ", and add the site's name to server_names"
    return (
        f'{cause}. To let them through, set tls = "self_signed"{names}; the proxy can keep its port'
    )
