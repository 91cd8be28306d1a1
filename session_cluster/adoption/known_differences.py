"""Says how an adopted site differs behind the kit, whatever its nginx file has."""

from collections.abc import Iterator, Sequence


def known_differences(public_endpoints: Sequence[str], has_proxies: bool) -> Iterator[str]:
    exceptions = f", except {' and '.join(public_endpoints)}" if public_endpoints else ""
    yield f"Visitors get 404 for Actuator's endpoints{exceptions} (public_endpoints)."
    if not has_proxies:
        yield (
            "X-Forwarded-* headers that arrive at nginx no longer reach the app. If a CDN or "
            "another proxy is in front, set trusted_proxies first. Otherwise the app loses the "
            "visitor's address and scheme."
        )
    yield (
        "The kit decides about retries, short time limits and buffering between nginx and the "
        "app. It has its own page for 502, and in sticky may add a cookie: docs/own-nginx.md."
    )
