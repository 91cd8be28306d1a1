"""Keeps a hand-made site's nginx locations behaving as before, once the kit manages them.

If a location omits a directive, the kit may apply a default that differs from nginx's default. This
module therefore writes nginx's default values into the location explicitly.
"""

from collections.abc import Collection, Iterator

from roles.lb.editing import Edit, adding, replacing
from roles.lb.own_headers import stated_headers
from roles.lb.own_site import other_backends_in
from roles.lb.syntax import Directive, word

# By default nginx forwards these headers as the visitor sent them. The kit would overwrite them.
ADDED_BY_THE_KIT = (
    "X-Real-IP",
    "X-Forwarded-For",
    "X-Forwarded-Host",
    "X-Forwarded-Port",
    "X-Forwarded-Proto",
    "X-Request-ID",
)
EXPLANATION = "# As before. Without these lines, the kit would use its own defaults."


def as_before(proxy_pass: Directive, host: str, of_app: Collection[Directive]) -> Iterator[Edit]:
    """Yield the edits that preserve the behaviour of a location that proxied to `host`.

    `of_app` holds all locations that proxy to the app.
    """
    location = proxy_pass.around("location")
    if not location:
        return
    host = host.removesuffix(":80")
    lines = [*_headers(location, host), *_redirect(proxy_pass, location)]
    if not location.inherited("client_max_body_size"):
        lines.append("client_max_body_size 1m;")
    if lines:
        yield adding(location.source, location, [EXPLANATION, *lines])
    for each in location.named("proxy_set_header"):
        if not each.file and "$proxy_host" in each.written:
            yield replacing(each, each.written.replace("$proxy_host", host))
    for each in location.named("proxy_redirect"):
        if not each.file and each.value == "default":
            yield replacing(each, _default_redirect(proxy_pass, location))
    for nested in other_backends_in(location, of_app):
        if not nested.named("proxy_set_header"):
            inherited = [each.written for each in nested.inherited("proxy_set_header")]
            yield adding(nested.source, nested, inherited or ["proxy_set_header Host $proxy_host;"])


def _headers(location: Directive, host: str) -> list[str]:
    stated = stated_headers(location)
    defaults = {name: f"$http_{name.lower().replace('-', '_')}" for name in ADDED_BY_THE_KIT}
    missing = [
        f"proxy_set_header {name} {value};"
        for name, value in {"Host": host, **defaults}.items()
        if name.lower() not in stated
    ]
    if location.named("proxy_set_header"):
        return missing
    # Copy the inherited proxy_set_header lines into the location. nginx stops inheriting them as
    # soon as the location has a proxy_set_header of its own.
    inherited = [each.written for each in location.inherited("proxy_set_header")]
    if not missing and not any("$proxy_host" in each for each in inherited):
        return []
    return [*(each.replace("$proxy_host", host) for each in inherited), *missing]


def _redirect(proxy_pass: Directive, location: Directive) -> list[str]:
    """Return an explicit proxy_redirect line if the location relied on nginx's default.

    nginx derives the default rule from the proxy_pass URL. The kit is about to change that URL,
    which would change the rule too.

    No line is needed in these cases:
    - The URL contains a variable, so nginx applies no default.
    - The location already sets or inherits a proxy_redirect.
    - An enclosing location has a proxy_pass too, so the location inherits the outer rule.
    """
    outer_passes = (block.named("proxy_pass") for block in [*location.outward()][1:])
    if "$" in proxy_pass.value or location.inherited("proxy_redirect") or any(outer_passes):
        return []
    return [_default_redirect(proxy_pass, location)]


def _default_redirect(proxy_pass: Directive, location: Directive) -> str:
    url = proxy_pass.value
    if "/" in url.removeprefix("http://"):
        return f"proxy_redirect {word(url)} {word(location.values[-1].lstrip('=^~'))};"
    return f"proxy_redirect {url}/ /;"
