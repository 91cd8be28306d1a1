"""Measures a release, a rollback and a deploy with nothing to do, on one host in `sticky`."""

import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from uuid import uuid4
from zipfile import ZipFile

import httpx

from bench import floors
from bench.figures import Aim, Figure, Round
from bench.measure import MeasurementError, measure_together
from bench.pictures import cookie_with_picture
from bench.repeating import alternating, repeat
from bench.site import Site, bare_site
from lab.lab import Lab
from lab.phases import Phases
from lab.topology import PROJECT

ROUNDS, NO_OP_ROUNDS = 5, 9
# The JVM's default options instead of the lab's.
DATA = ("--data=session_profile=sticky", "--data=app_java_opts=")
PICTURE_BYTES = 12_000
# A static file with the release's name. Polling a page would take processor time from the new JVM.
NAME_FILE = "release.txt"
PLAIN = "java -jar, until ready"
PLAIN_JAR, PLAIN_PORT, PLAIN_UNIT = "/var/tmp/plain.jar", 8099, "plain-start"


def release_figures(phases: Phases) -> list[Figure]:
    with bare_site("session-bench-release", "one") as site:
        return measure_releases(site, phases, DATA)


def measure_releases(site: Site, phases: Phases, data: Sequence[str]) -> list[Figure]:
    """Deploy the sample app to a site, and measure; `data` are options for every command."""
    with TemporaryDirectory() as folder:
        first = _new_jar(site, Path(folder))
        running = (*data, f"--data=app_jar={first}")
        with phases.phase("Deploy"):
            site.deploy(*running)
            floors.wait_for_archives(site)
        no_op = alternating(
            lambda: site.deploy_again(*running).seconds, partial(floors.pyinfra_seconds, site)
        )
        no_ops = repeat(phases, "Deploy again", NO_OP_ROUNDS, no_op)
        there_and_back = partial(_release_and_rollback, site, first, data)
        both = repeat(phases, "Release and roll back", ROUNDS, there_and_back)
    releases, rollbacks = zip(*both, strict=True)
    return [
        Figure("Until a rollback serves visitors", "s", PLAIN, rollbacks, Aim(1.2)),
        Figure("Until a new release serves visitors", "s", PLAIN, releases, Aim(1.6)),
        Figure("A deploy with nothing to do", "s", floors.PYINFRA, no_ops, Aim(1.5)),
    ]


def _new_jar(site: Site, folder: Path) -> Path:
    """Write the sample app with changed classes; the file's stem is the release's name."""
    name = uuid4().hex[: len("Controller")]
    file = folder / f"{name}.jar"
    with ZipFile(PROJECT / site.target.cluster.settings.app_jar) as old, ZipFile(file, "w") as new:
        for item in old.infolist():
            content = old.read(item)
            if item.filename.endswith("Controller.class"):
                # A class contains the name of its source file.
                content = content.replace(b"Controller.java", f"{name}.java".encode())
            new.writestr(item, content)
        new.writestr(f"BOOT-INF/classes/static/{NAME_FILE}", name)
    return file


def _release_and_rollback(site: Site, first: Path, data: Sequence[str]) -> tuple[Round, Round]:
    """Measure both, and the plain start between them."""
    jar = _new_jar(site, first.parent)
    options = ("-y", *data, f"--data=app_jar={jar}")
    release = _seconds_until_served(site, jar.stem, partial(site.run, "deploy", *options))
    plain = _plain_start_seconds(site, jar)
    server = site.target.cluster.app[0].name
    if Lab(site.topology).run(server, "pgrep --count --exact java").strip() != "1":
        raise MeasurementError("The old release still runs, so a rollback wouldn't start it.")
    rollback = _seconds_until_served(site, first.stem, partial(site.run, "rollback", *options))
    return Round(release, plain), Round(rollback, plain)


def _seconds_until_served(site: Site, name: str, command: Callable[[], object]) -> float:
    """Run a command; return the time until nginx serves the release to a visitor with a session."""
    url = Lab(site.topology).url
    headers = {"Cookie": cookie_with_picture(url, PICTURE_BYTES), "Connection": "close"}
    with (
        ThreadPoolExecutor() as pool,
        httpx.Client(base_url=url, headers=headers, timeout=120) as visitor,
    ):
        began = time.monotonic()
        run = pool.submit(command)
        while True:
            has_ended = run.done()
            if visitor.get(NAME_FILE).raise_for_status().text == name:
                break
            if has_ended:
                run.result()
                raise MeasurementError(f"The command has ended, but nginx doesn't serve {name}.")
            time.sleep(floors.POLL_SECONDS)
        seconds = time.monotonic() - began
        run.result()
        if len(visitor.get("image/raw").content) != PICTURE_BYTES:
            raise MeasurementError("The visitor has lost the session.")
    floors.wait_for_archives(site)
    return seconds


def _plain_start_seconds(site: Site, jar: Path) -> float:
    """Start a JAR next to the running app, and return the seconds until it is ready.

    It gets the app's Spring settings, but not the kit's library, class archive or sandbox.
    """
    lab, paths, server = Lab(site.topology), site.target.paths, site.target.cluster.app[0].name
    login = site.target.logins[server]
    upload = ["scp", "-q", "-F", str(login.config), str(jar), f"{login.route.name}:{PLAIN_JAR}"]
    measure_together([upload])
    url = f"http://{lab.address(server)}:{PLAIN_PORT}/actuator/health/readiness"
    with httpx.Client() as client:
        lab.run(
            server,
            f"systemd-run --collect --unit={PLAIN_UNIT} "
            f"--property=EnvironmentFile={paths.environment_file} "
            f"java -jar {PLAIN_JAR} --server.address=0.0.0.0 --server.port={PLAIN_PORT}",
        )
        began = time.monotonic()
        try:
            while not _is_ready(client, url):
                if time.monotonic() - began > site.target.cluster.settings.readiness_timeout:
                    log = lab.run(server, f"journalctl --unit={PLAIN_UNIT} --lines=25")
                    raise MeasurementError(f"{log}\n`java -jar` did not get ready.")
                time.sleep(floors.POLL_SECONDS)
            return time.monotonic() - began
        finally:
            lab.run(server, f"systemctl stop {PLAIN_UNIT}; rm {PLAIN_JAR}")


def _is_ready(client: httpx.Client, url: str) -> bool:
    try:
        return client.get(url).is_success
    except httpx.TransportError:
        return False
