"""The floors: how long the bare minimum of the same work takes on the same hosts."""

import shlex

from bench.measure import measure, measure_together
from bench.site import Kit, Site
from lab.commands import lab_environment
from lab.lab import print_app_port
from roles.engine.member import Member

PYINFRA = "an empty pyinfra run"
POLL_SECONDS = 0.05


def wait_for_archives(site: Site) -> None:
    """Wait until the app servers have made the class archive of their release."""
    wait = f"while systemctl is-active --quiet {site.target.paths.archive_unit}; do sleep 0.2; done"
    measure_together([as_root(site, server, wait) for server in site.target.cluster.app])


def restart_seconds(site: Site, server: Member) -> float:
    """Restart an app server's unit, and return the seconds until it is ready."""
    return ready_again_seconds(site, server, f"systemctl restart {site.target.paths.active_unit}")


def ready_again_seconds(site: Site, server: Member, command: str) -> float:
    """Stop a server's app with a command, and return the seconds until it is ready again."""
    app_port = f":{site.target.cluster.settings.app_port}/"
    url = readiness_url(site, server).replace(app_port, ":$port/")
    request = f'curl -s -o /dev/null -w "%{{http_code}}" --max-time 2 "{url}"'
    script = (
        f"set -e; port=$({print_app_port(site.target.paths)}); started=$(date +%s%N); {command}; "
        f'until [ "$({request})" = 200 ]; do sleep {POLL_SECONDS}; done; '
        "echo $((($(date +%s%N) - started) / 1000000))"
    )
    timeout = site.target.cluster.settings.readiness_timeout
    limited = f"timeout {timeout} sh -c {shlex.quote(script)}"
    (milliseconds,) = measure_together([as_root(site, server, limited)]).outputs
    return int(milliseconds) / 1000


def readiness_url(site: Site, server: Member) -> str:
    """Return an app server's readiness URL, as its own host requests it."""
    place = site.target.cluster.settings.actuator.urls["readiness"]
    return f"http://{server.url_address if place.startswith(':') else ''}{place}"


def pyinfra_seconds(kit: Kit) -> float:
    """Time `true` on every host with pyinfra, which loads the kit's config.py."""
    command = kit.command_line("pyinfra", "-y", str(kit.inventory), "exec", "--", "true")
    return measure(command, lab_environment(kit.topology)).seconds


def as_root(site: Site, member: Member, script: str) -> list[str]:
    """Return the command that runs a script as root on a host."""
    ssh = site.target.logins[member.name].command("-o", "ControlPath=none")
    return [*ssh, f"sudo sh -c {shlex.quote(script)}"]
