"""Measures how the time to read and complete nginx_site grows with its locations."""

from pathlib import Path
from tempfile import TemporaryDirectory
from time import process_time

from bench.defaults import default_data
from bench.figures import Aim, Figure
from bench.repeating import alternating, repeat
from lab.phases import Phases
from roles.lb.nginx_features import HostNginx
from roles.lb.site import SiteState, render_own_site, render_site
from session_cluster.shared.cluster.validation import build_settings

ROUNDS = 5
FEW, MANY = 300, 3000
NGINX = HostNginx(ipv6=False, has_http2_directive=True, connections=0, open_files=0)


def location_figures(phases: Phases) -> list[Figure]:
    """Compare the processor time for each location; a ratio of 1 is linear. It needs no lab."""
    measure = alternating(lambda: _milliseconds_each(MANY), lambda: _milliseconds_each(FEW))
    rounds = repeat(phases, f"Render {MANY} and {FEW} locations", ROUNDS, measure)
    name = f"Rendering nginx_site, for each of {MANY} locations"
    return [Figure(name, "ms", f"for each of {FEW}", rounds, Aim(1.25, "ratio"))]


def _milliseconds_each(count: int) -> float:
    locations = (f"location /{number}/ {{ proxy_pass http://shop; }}" for number in range(count))
    with TemporaryDirectory() as folder:
        file = Path(folder, "site.conf")
        file.write_text("\n".join(["server {", *locations, "}"]))
        data = {**default_data(), "app_name": "shop", "nginx_site": str(file)}
        began = process_time()
        settings = build_settings(data)
        settings.public_path("/")
        for render in (render_site, render_own_site):
            render(settings, (), NGINX, SiteState(maintenance=False, actuators=()))
        return (process_time() - began) * 1000 / count
