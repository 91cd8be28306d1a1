"""Measures the memory of the hosts' services, and many requests that are held at once."""

import asyncio
import json
import re
import resource
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from posixpath import basename
from time import monotonic
from urllib.parse import urlsplit
from uuid import uuid4

from bench import floors
from bench.figures import Aim, Figure, Round
from bench.measure import MeasurementError, measure_together
from bench.pictures import upload_picture
from bench.repeating import repeat
from bench.site import Site, fresh_hosts, removed_afterwards
from lab.lab import Lab
from lab.phases import Phases
from lab.topology import SUITES, Topology
from roles.agent.limits import RELEASED_AT_ONCE
from roles.engine.agent import PYTHON

LAB = "session-bench-services"
ROUNDS, REQUESTS = 3, 2000
OK = b"HTTP/1.1 200"
DATA = ("session_profile=sticky", "connections_per_address=0", "watch_seconds=0")
IN_PLACE = "restarts=in_place"
# Adds up processes' status files. Those of the same program share its files, which count once.
KILOBYTES = """awk '
    $1 == "Name:" { name = $2 }
    $1 == "RssAnon:" { sum += $2 }
    $1 == "RssFile:" && $2 > files[name] { files[name] = $2 }
    END { for (name in files) sum += files[name]; print sum }'"""


def _on_host(site: Site, script: str) -> str:
    return measure_together([floors.as_root(site, site.target.cluster.lb[0], script)]).outputs[0]


def _deploy(site: Site, *data: str) -> None:
    """Deploy with another setting, which restarts the app."""
    restart = f'app_environment={{"ROUND": "r{uuid4().hex}"}}'
    site.deploy(*(f"--data={each}" for each in (*DATA, restart, *data)))


def _idle_memory(site: Site) -> Round:
    paths = site.target.paths
    units = (basename(paths.hold_unit_file), paths.supervisor_unit)
    _on_host(site, " && ".join(f"systemctl is-active {unit}" for unit in units))
    listed = f"$(ps -eo unit:99,pid | grep -F -e {' -e '.join(units)} | awk '{{ print $2 }}')"
    services = f"for each in {listed}; do cat /proc/$each/status; done"
    bare = f"""{PYTHON} -c 'print(open("/proc/self/status").read())'"""
    scripts = (f"{statuses} | {KILOBYTES}" for statuses in (services, bare))
    return Round(*(int(_on_host(site, script)) * 1024 / 1e6 for script in scripts))


async def _send(site: Site, mark: str, at_once: int) -> tuple[list[float], list[float]]:
    """Send the requests; return when each was sent, and when it was answered."""
    host, turns = urlsplit(Lab(site.topology).url).hostname, asyncio.Semaphore(at_once)
    sent, answered = list[float](), list[float]()

    async def send(number: int) -> bytes:
        async with turns:
            reader, writer = await asyncio.open_connection(host, 80)
            headers = f"Host: {host}\r\nX-Request-ID: {mark}-{number}\r\n"
            writer.write(f"GET /image HTTP/1.0\r\n{headers}\r\n".encode())
            sent.append(monotonic())
            answer = await reader.read()
            answered.append(monotonic())
            writer.close()
        return answer[: len(OK)]

    answers = Counter(await asyncio.gather(*map(send, range(REQUESTS))))
    if answers != {OK: REQUESTS}:
        errors = _on_host(site, f"tail -n 5 {site.target.paths.error_log}")
        raise MeasurementError(f"The answers were {dict(answers)}. nginx's last errors:\n{errors}")
    return sent, answered


def _attempts(site: Site, mark: str) -> int:
    """Return how often nginx has tried to reach the app, which must have answered each once."""
    lines = _on_host(site, f"grep -F {mark} {site.target.paths.access_log}").splitlines()
    statuses = [
        (entry["visitor_request_id"], status)
        for entry in map(json.loads, lines)
        for status in re.findall(r"\d+", entry["upstream_status"])
    ]
    answers = Counter(request for request, status in statuses if status == "200")
    if list(answers.values()) != [1] * REQUESTS:
        raise MeasurementError(f"The app gave {answers.total()} answers to {REQUESTS} requests.")
    return len(statuses)


def _hold(site: Site) -> tuple[Round, Round]:
    """Return the seconds from the first answer to the last, and the attempts."""
    paths, mark = site.target.paths, uuid4().hex
    # A backend's line has a sixth field while it is held, and a run notes when nginx has loaded it.
    is_held = (
        f"grep -qE '^# Backend:( [^ ]+){{6}}' {paths.upstream_file}"
        f" && [ {paths.state}/lb -nt {paths.upstream_file} ]"
    )
    with ThreadPoolExecutor() as pool:
        deploy = pool.submit(_deploy, site, IN_PLACE)
        _on_host(site, f"for each in $(seq 1200); do {is_held} && exit; sleep 0.1; done; false")
        sent, answered = asyncio.run(_send(site, mark, REQUESTS))
        deploy.result()
    if max(sent) > min(answered):
        raise MeasurementError("The restart ended before all requests were held.")
    attempts = _attempts(site, mark)
    _, unheld = asyncio.run(_send(site, "unheld", RELEASED_AT_ONCE))
    seconds = Round(max(answered) - min(answered), max(unheld) - min(unheld))
    return seconds, Round(attempts, REQUESTS)


def service_figures(phases: Phases) -> list[Figure]:
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(2 * REQUESTS, most_files), most_files))
    with removed_afterwards(LAB), fresh_hosts(Topology(LAB, SUITES[0], {"app": 1})) as site:
        with phases.phase("Deploy"):
            _deploy(site, IN_PLACE)
            floors.wait_for_archives(site)
        held = repeat(phases, "Hold requests", ROUNDS, partial(_hold, site))
        with phases.phase("Let a slot drain, so that the supervisor has work"):
            upload_picture(Lab(site.topology).url, 1024)
            _deploy(site, "restarts=side_by_side", "linger=1h")
        memory = repeat(phases, "Read the memory", ROUNDS, partial(_idle_memory, site))
    seconds, attempts = zip(*held, strict=True)
    name, unheld = f"{REQUESTS} held requests", f"not held, {RELEASED_AT_ONCE} at a time"
    return [
        Figure("Idle hold service and supervisor", "MB", "a bare Python", memory, Aim(25, "value")),
        Figure(f"{name}: first to last answer", "s", unheld, seconds),
        Figure(f"{name}: attempts to reach the app", "requests", "one each", attempts),
    ]
