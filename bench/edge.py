"""Compares the kit's load balancer with alternatives."""

from bench.edge_sites import Edge, additional_sites
from bench.figures import Aim, Figure
from bench.load import load
from bench.pictures import cookie_with_picture
from bench.repeating import alternating, alternating_each, repeat
from bench.site import Site
from lab.phases import Phases

ROUNDS = 4
WARM_UP_SECONDS, SECONDS = 8, 5
# With one connection, no request waits for a processor.
ONE_CONNECTION, MANY_CONNECTIONS = 1, 64
SMALL_PICTURE, PICTURE = 12_000, 400_000


def edge_figures(site: Site, phases: Phases) -> list[Figure]:
    """Measure on a site deployed as `clustered`; the additional sites are removed afterwards."""
    with additional_sites(site) as edge:
        small, usual = (cookie_with_picture(edge.kit, size) for size in (SMALL_PICTURE, PICTURE))
        with phases.phase("Warm up the app"):
            load(f"{edge.tutorials}/image", small, MANY_CONNECTIONS, WARM_UP_SECONDS)
        return [
            *_latency_figures(edge, small, phases),
            _throughput_figure(
                "Through the kit's nginx",
                edge.kit,
                "a tutorial's",
                edge.tutorials,
                1.3,
                usual,
                phases,
            ),
            _throughput_figure("HTTPS", edge.tls, "HTTP", edge.kit, 0.8, small, phases),
        ]


def second_hop_figures(site: Site, phases: Phases) -> list[Figure]:
    """Measure what the operator's own server block costs in front of the kit's."""
    with additional_sites(site) as edge:
        cookies = {size: cookie_with_picture(edge.kit, size) for size in (SMALL_PICTURE, PICTURE)}
        with phases.phase("Warm up the app"):
            load(
                f"{edge.kit}/image/raw",
                cookies[SMALL_PICTURE],
                MANY_CONNECTIONS,
                4 * WARM_UP_SECONDS,
            )
        return [
            _throughput_figure(
                f"With nginx_site, {size // 1000} KB",
                edge.own_site,
                "without",
                edge.kit,
                0.9,
                cookie,
                phases,
            )
            for size, cookie in cookies.items()
        ]


def _latency_figures(edge: Edge, cookie: str, phases: Phases) -> tuple[Figure, Figure]:
    def milliseconds(base: str) -> tuple[float, float]:
        loaded = load(f"{base}/image/raw", cookie, ONE_CONNECTION, SECONDS)
        return loaded.median_ms, loaded.p99_ms

    title = "Through the kit's nginx, and to the app directly"
    measure = alternating_each(lambda: milliseconds(edge.alone), lambda: milliseconds(edge.direct))
    medians, slowest = zip(*repeat(phases, title, ROUNDS, measure), strict=True)
    floor, path = "the app, asked directly", "through the kit's nginx"
    return (
        Figure(f"Half the answers within, {path}", "ms", floor, medians, Aim(1.15, "ratio")),
        Figure(f"99 of 100 within, {path}", "ms", floor, slowest),
    )


def _throughput_figure(
    name: str, base: str, floor_name: str, floor: str, least: float, cookie: str, phases: Phases
) -> Figure:
    def per_second(base: str) -> float:
        return load(f"{base}/image/raw", cookie, MANY_CONNECTIONS, SECONDS).per_second

    measure = alternating(lambda: per_second(base), lambda: per_second(floor))
    rounds = repeat(phases, f"{name}, and {floor_name}", ROUNDS, measure)
    return Figure(name, "answers/s", floor_name, rounds, Aim(least, "ratio", at_least=True))
