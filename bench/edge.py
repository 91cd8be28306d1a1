"""Compares the kit's load balancer with alternatives."""

from bench.edge_sites import Edge, additional_sites
from bench.figures import Aim, Figure
from bench.load import load
from bench.pictures import cookie_with_picture
from bench.repeating import alternating, repeat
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
            _latency_figure(edge, small, phases),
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


def _latency_figure(edge: Edge, cookie: str, phases: Phases) -> Figure:
    def milliseconds(base: str) -> float:
        return load(f"{base}/image/raw", cookie, ONE_CONNECTION, SECONDS).median_ms

    measure = alternating(lambda: milliseconds(edge.alone), lambda: milliseconds(edge.direct))
    rounds = repeat(phases, "Through the kit's nginx, and to the app directly", ROUNDS, measure)
    name = "Median response time through the kit's nginx"
    return Figure(name, "ms", "the app, asked directly", rounds, Aim(1.15))


def _throughput_figure(
    name: str, base: str, floor_name: str, floor: str, least: float, cookie: str, phases: Phases
) -> Figure:
    def per_second(base: str) -> float:
        return load(f"{base}/image/raw", cookie, MANY_CONNECTIONS, SECONDS).per_second

    measure = alternating(lambda: per_second(base), lambda: per_second(floor))
    rounds = repeat(phases, f"{name}, and {floor_name}", ROUNDS, measure)
    return Figure(name, "answers/s", floor_name, rounds, Aim(least, at_least=True))
