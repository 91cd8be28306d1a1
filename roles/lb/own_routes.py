"""Maps the URL paths that the app receives to the public URL paths that visitors request.

The paths differ if the operator's nginx file (the setting nginx_site) rewrites URLs.
"""

import re
from collections.abc import Iterator
from contextlib import suppress
from functools import cache, partial

from roles.lb.own_site import AppProxyPass, OwnSite
from roles.lb.syntax import Directive

# These patterns match the two arguments of a `rewrite` that strips or replaces a path prefix, such
# as `rewrite ^/api/(.*)$ /v1/$1`. The first captures the public prefix (/api/), and the second
# captures the prefix that the app receives (/v1/).
STRIPPED = re.compile(r"\^?(/[\w/.-]*?)\??\(/?\.[*+]\)\$?")
REPLACED = re.compile(r"([\w/.-]*)\$1")


def visitors_path(own: OwnSite, path: str) -> str | None:
    """Return the public path for a path of the app; None if no known location leads to it."""
    server = own.app_servers[0]
    location_of = cache(partial(location_for, server))
    for each in (each for each in own.passes if each.server is server):
        for public_prefix, app_prefix in _prefixes(each):
            public = public_prefix + path.removeprefix(app_prefix)
            if (
                path.startswith(app_prefix)
                and location_of(public.partition("?")[0]) is each.location
            ):
                return public
    return None


def moved_prefix(each: AppProxyPass) -> tuple[str, str] | None:
    """Return a location's prefix and the prefix that `proxy_pass` replaces it with, or None.

    For example, `location /api/` with `proxy_pass http://shop/v1/` gives ("/api/", "/v1/").
    """
    public_prefix = "".join(each.location.values[-1:])
    is_moved = public_prefix.startswith("/") and each.path.startswith("/") and "$" not in each.path
    return (public_prefix, each.path) if is_moved and public_prefix != each.path else None


def _prefixes(each: AppProxyPass) -> Iterator[tuple[str, str]]:
    """Yield a location's public path prefix, paired with the prefix that the app receives."""
    for pattern, replacement, *_ in (
        r.values for r in each.location.named("rewrite") if r.words[2:]
    ):
        if (public_prefix := STRIPPED.fullmatch(pattern)) and (
            app_prefix := REPLACED.fullmatch(replacement)
        ):
            yield public_prefix[1], app_prefix[1]
            return
    yield moved_prefix(each) or ("", "")


def location_for(block: Directive, path: str) -> Directive | None:
    """Return the location in `block` that nginx would select for a path.

    An exact match wins, then the first matching regex, then the longest prefix. If the longest
    prefix has the modifier ^~, the block's regexes are skipped.
    """
    kinds = [(*kind_of(each), each) for each in block.named("location") if each.values]
    for modifier, text, each in kinds:
        if modifier == "=" and text == path:
            return each
    prefixes = [kind for kind in kinds if kind[0] in ("", "^~") and path.startswith(kind[1])]
    modifier, _, longest = max(prefixes, key=lambda kind: len(kind[1]), default=("", "", None))
    nested = location_for(longest, path) if longest else None
    if modifier == "^~" or (nested and kind_of(nested)[0] not in ("", "^~")):
        return nested or longest
    for modifier, _, each in kinds:
        if modifier.startswith("~") and matches_pattern(each, path):
            return location_for(each, path) or each
    return nested or longest


def matches_pattern(location: Directive, path: str) -> bool:
    """Return whether a regex location matches a path; False if Python can't compile the regex."""
    modifier, text = kind_of(location)
    pattern = re.sub(r"\(\?<(?=\w)", "(?P<", text)
    with suppress(re.error):
        return bool(re.search(pattern, path, re.IGNORECASE if "*" in modifier else 0))
    return False


def kind_of(location: Directive) -> tuple[str, str]:
    """Return a location's modifier and its path or regex, even with no space between them."""
    written = "".join(location.values)
    modifier = next((sign for sign in ("=", "^~", "~*", "~") if written.startswith(sign)), "")
    return modifier, written.removeprefix(modifier)
