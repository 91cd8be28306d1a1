"""Measures the cutover, a held request and a rollback, on one app server in `sticky`."""

from concurrent.futures import ThreadPoolExecutor, wait
from functools import partial
from uuid import uuid4

import httpx

from bench import floors, rounds
from bench.figures import Aim, Figure, Round
from bench.measure import measure_together
from bench.pictures import upload_picture
from bench.plain_start import plain_start
from bench.repeating import alternating, repeat
from bench.site import Site, bare_site
from lab.lab import Lab
from lab.phases import Phases

ROUNDS, NO_OP_ROUNDS = 3, 9
ALONE = ("--data=without=app2", "--data=session_profile=sticky")
# One busy loop for each processor, for five minutes at most.
BUSY = "for each in $(seq $(nproc)); do while :; do :; done & done; wait"


def _on_server(site: Site, script: str) -> None:
    measure_together([floors.as_root(site, site.target.cluster.app[0], script)])


def _cutover(site: Site, is_busy: bool = False) -> float:
    site.pyinfra("drain.py", *ALONE, "--data=allow_session_loss=true")
    floors.wait_for_archives(site)
    if is_busy:
        _on_server(site, f"systemd-run -q --unit=busy -p RuntimeMaxSec=300 sh -c '{BUSY}'")
    seconds = site.step_times(*ALONE, f"--data=release_label=r{uuid4().hex[:6]}")["cutover"]
    if is_busy:
        _on_server(site, "systemctl stop busy")
    floors.wait_for_archives(site)
    return seconds


def _rollback(site: Site) -> tuple[Round, Round]:
    """Measure until the bad release gets no more requests, and until the end."""
    # Only `linger` and a visitor keep the previous release running.
    upload_picture(Lab(site.topology).url, 1024)
    site.deploy(*ALONE, "--data=linger=1h", f"--data=release_label=r{uuid4().hex[:6]}")
    floors.wait_for_archives(site)
    times = site.step_times(*ALONE, script="rollback.py")
    floor = floors.pyinfra_true(site).seconds
    return Round(times["cutover"], floor), Round(times["end"], floor)


def _hold(site: Site) -> Round:
    """Restart with another setting, so that both starts have the class archive."""
    data = ("--data=restarts=in_place", f'--data=app_environment={{"ROUND": "r{uuid4().hex}"}}')
    url, longest = f"{Lab(site.topology).url}/image", 0.0
    with (
        ThreadPoolExecutor() as pool,
        httpx.Client(timeout=120, headers={"Connection": "close"}) as client,
    ):
        deploy = pool.submit(site.deploy, *ALONE, *data)
        while wait([deploy], timeout=0.1).not_done:
            longest = max(longest, client.get(url).raise_for_status().elapsed.total_seconds())
        deploy.result()
    return Round(longest, floors.restart_seconds(site, site.target.cluster.app[0]))


def slot_figures(phases: Phases) -> list[Figure]:
    with bare_site("session-bench-slots") as site:
        with phases.phase("Deploy"):
            site.deploy()
            floors.wait_for_archives(site)
        no_ops = repeat(phases, "Deploy again", NO_OP_ROUNDS, partial(rounds.no_op_deploy, site))
        site.deploy(*ALONE)
        back = repeat(phases, "Roll back", ROUNDS, partial(_rollback, site))
        cutover = partial(_cutover, site)
        with plain_start(site, site.target.cluster.app[0]) as start_jar:
            idle = repeat(phases, "Release", ROUNDS, alternating(cutover, start_jar))
        busy = repeat(
            phases, "Release under load", ROUNDS, alternating(partial(cutover, True), cutover)
        )
        site.deploy(*ALONE, "--data=restarts=in_place")
        floors.wait_for_archives(site)
        held = repeat(phases, "Restart in place", ROUNDS, partial(_hold, site))
    seconds, memory = zip(*no_ops, strict=True)
    left, ended = zip(*back, strict=True)
    return [
        Figure("From the command to the cutover", "s", "java -jar", idle, Aim(1.6, "ratio")),
        Figure("The same with busy processors", "s", "idle ones", busy, Aim(3, "ratio")),
        Figure("Longest wait of a held request", "s", "a stop and start", held, Aim(1.2, "ratio")),
        Figure("Rollback to a running slot", "s", floors.PYINFRA, ended, None),
        Figure("The same until the bad release gets no requests", "s", floors.PYINFRA, left, None),
        Figure("No-op deploy", "s", floors.PYINFRA, seconds, Aim(1.5, "ratio")),
        Figure("No-op deploy: peak memory", "MB", floors.PYINFRA, memory, Aim(100, "value")),
    ]
