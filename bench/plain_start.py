"""Starts an app server from the original JAR, as `java -jar` does."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from bench.floors import as_root, restart_seconds
from bench.measure import measure_together
from bench.site import Site
from lab.topology import PROJECT
from roles.engine.member import Member

UPLOADED = "/var/tmp/as-built.jar"


@contextmanager
def plain_start(site: Site, server: Member) -> Iterator[Callable[[], float]]:
    """Return a function that restarts the server with the original JAR and returns its start time.

    Any other start uses the release.
    """
    paths, login = site.target.paths, site.target.logins[server.name]
    jar, options = (
        f"{paths.home}/as-built.jar",
        f"/run/systemd/system/{paths.app_name}@.service.d/bench.conf",
    )
    built = str(PROJECT / site.target.cluster.settings.app_jar)
    # The unit's other JVM options stay.
    command = (
        f"sed -n 's|^ExecStart=||; T; s| @[^ ]*||; s| -jar .*| -jar {jar}|p' {paths.healthy}/unit"
    )

    def run(script: str) -> None:
        measure_together([as_root(site, server, f"set -e; {script}; systemctl daemon-reload")])

    def start() -> float:
        run(
            f"mkdir -p $(dirname {options}); "
            r"printf '[Service]\nExecStart=\nExecStart=%s\n' "
            f'"$({command})" >{options}'
        )
        try:
            return restart_seconds(site, server)
        finally:
            run(f"rm {options}")

    name = login.route.name
    measure_together([["scp", "-q", "-F", str(login.config), built, f"{name}:{UPLOADED}"]])
    run(f"install -m 0644 {UPLOADED} {jar}; rm {UPLOADED}")
    try:
        yield start
    finally:
        run(f"rm {jar}")
