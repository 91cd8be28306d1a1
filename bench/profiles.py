"""Compares requests with sessions in Redis and in memory."""

from bench.figures import Figure
from bench.load import load
from bench.pictures import cookie_with_picture
from bench.repeating import alternating, repeat
from bench.site import Site
from lab.phases import Phases

ROUNDS = 4
WARM_UP_SECONDS, SECONDS = 8, 5
MANY_CONNECTIONS = 64
PICTURE = 12_000
# The same app is deployed twice to the same hosts, so that both profiles run at the same time.
HTTP_PORT = 8090
STICKY = (
    *("app_name=bench-sticky", "session_profile=sticky", "app_port=9090"),
    f"http_port={HTTP_PORT}",
)


def profile_figures(site: Site, phases: Phases) -> list[Figure]:
    """Measure on a site deployed as `clustered`; the second app remains on the hosts."""
    with phases.phase("Deploy the app again with sticky sessions"):
        site.deploy(*(part for item in STICKY for part in ("--data", item)))
    host = site.target.visible_address(site.target.cluster.lb[0])
    clustered = f"http://{host}:{site.target.cluster.settings.http_port}"
    sticky = f"http://{host}:{HTTP_PORT}"
    cookies = {base: cookie_with_picture(base, PICTURE) for base in (clustered, sticky)}

    def measured(base: str) -> float:
        return load(f"{base}/image/raw", cookies[base], MANY_CONNECTIONS, SECONDS).per_second

    with phases.phase("Warm up both apps"):
        for base, cookie in cookies.items():
            load(f"{base}/image/raw", cookie, MANY_CONNECTIONS, WARM_UP_SECONDS)
    measure = alternating(lambda: measured(clustered), lambda: measured(sticky))
    rounds = repeat(phases, "Sessions in Redis, and in memory", ROUNDS, measure)
    return [Figure("Clustered", "answers/s", "sticky", rounds)]
