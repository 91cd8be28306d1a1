"""Measure how the size of a session affects a deployed site."""

import re
from collections.abc import Iterable
from statistics import median

from bench.load import Loaded, load
from bench.pictures import cookie_header, upload_picture
from bench.site import Site
from evidence.sizes import Sized
from lab.lab import Lab
from lab.story import ask_redis
from session_cluster.shared.visits.sessions import session_keys

SIZES = (1000, 100_000, 1_000_000, 5_000_000)
# Each round measures every size, so that a temporarily busy machine affects all of them.
ROUNDS, SECONDS = 3, 3
# This page only links to the picture, which the browser gets with another request.
PAGE = "/image"


def measure_sizes(site: Site, profile: str) -> list[Sized]:
    """Measure a page with sessions of each size."""
    lab, settings = Lab(site.topology), site.target.cluster.settings
    in_redis = profile == "clustered"
    visitors = {size: upload_picture(lab.url, size) for size in SIZES}
    loads: dict[int, list[Loaded]] = {size: [] for size in SIZES}
    network = dict.fromkeys(SIZES, 0)
    for _ in range(ROUNDS):
        for size, cookies in visitors.items():
            before = _traffic(lab) if in_redis else 0
            cookie = cookie_header(cookies)
            loads[size].append(load(f"{lab.url}{PAGE}", cookie, connections=1, seconds=SECONDS))
            network[size] += _traffic(lab) - before if in_redis else 0
    return [
        Sized(
            profile=profile,
            size=size,
            p50_ms=median(each.median_ms for each in loads[size]),
            p99_ms=median(each.p99_ms for each in loads[size]),
            memory=_memory(lab, session_keys(settings, cookies)) if in_redis else None,
            network=network[size] // sum(each.answers for each in loads[size])
            if in_redis
            else None,
        )
        for size, cookies in visitors.items()
    ]


def _traffic(lab: Lab) -> int:
    stats = ask_redis(lab, "INFO stats")
    return sum(map(int, re.findall(r"total_net_(?:in|out)put_bytes:(\d+)", stats)))


def _memory(lab: Lab, keys: Iterable[str]) -> int:
    """Return the memory that a session uses in Redis, in bytes; only one of the keys exists."""
    replies = [ask_redis(lab, f"MEMORY USAGE {key} SAMPLES 0") for key in keys]
    return int(re.findall(r"\(integer\) (\d+)", "\n".join(replies))[0])
