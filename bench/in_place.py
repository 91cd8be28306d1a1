"""Measures how long a request waits during a restart in place, on one app server in `sticky`."""

from concurrent.futures import ThreadPoolExecutor, wait
from functools import partial
from uuid import uuid4

import httpx

from bench import floors
from bench.figures import Aim, Figure, Round
from bench.repeating import repeat
from bench.site import Site, bare_site
from lab.lab import Lab
from lab.phases import Phases

ROUNDS = 3
DATA = ("--data=session_profile=sticky", "--data=restarts=in_place")


def _longest_wait(site: Site) -> Round:
    """Restart with another setting, so that both starts have the class archive."""
    setting = f'--data=app_environment={{"ROUND": "r{uuid4().hex}"}}'
    url, longest = f"{Lab(site.topology).url}/image", 0.0
    with (
        ThreadPoolExecutor() as pool,
        httpx.Client(timeout=120, headers={"Connection": "close"}) as client,
    ):
        deploy = pool.submit(site.deploy, *DATA, setting)
        while wait([deploy], timeout=0.1).not_done:
            longest = max(longest, client.get(url).raise_for_status().elapsed.total_seconds())
        deploy.result()
    return Round(longest, floors.restart_seconds(site, site.target.cluster.app[0]))


def in_place_figures(phases: Phases) -> list[Figure]:
    with bare_site("session-bench-in-place", "lb=1,app=1,redis=1") as site:
        with phases.phase("Deploy"):
            site.deploy(*DATA)
            floors.wait_for_archives(site)
        held = repeat(phases, "Restart in place", ROUNDS, partial(_longest_wait, site))
    name = "Longest wait during a restart in place"
    return [Figure(name, "s", "a stop and start", held, Aim(1.2))]
