"""Renders nginx's files for each stage of a run, and loads them."""

from base64 import b64encode
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from hashlib import sha256

from pyinfra.api.host import Host
from pyinfra.api.state import State

from roles.app.actuator import path_beside_the_site
from roles.certificates.given import given_certificate
from roles.certificates.paths import CertificatePaths
from roles.certificates.plan import shows_another
from roles.certificates.tickets import given_ticket_key, ticket_sum
from roles.engine.changes import change, show
from roles.engine.member import Member
from roles.engine.placed_files import PlacedFile, plain
from roles.engine.scripts import BUSY_TIMEOUT
from roles.lb.balancing import Balancing
from roles.lb.conflicts import ports_without_default, unused_defaults
from roles.lb.files import Moment, lb_files, lb_fingerprint
from roles.lb.nginx_features import HostNginx, host_nginx
from roles.lb.site import SiteState
from roles.run.run import Run

# How long nginx may take to replace its workers, in seconds.
RELOAD_TIMEOUT = 20
# lb.sh prints this if the drain ended with requests in flight.
GAVE_UP = "gave up waiting for requests under way"
# For writing, checking, loading and restoring files, in addition to the drain, in seconds.
LOAD_TIMEOUT = 60


@dataclass(frozen=True)
class Rotation:
    """The servers in rotation (`within`), and how nginx balances among them.

    `ports` has the servers that don't listen on the configured port yet. `drains` means that a
    reload waits until open requests have ended; `settled` that every server has had its turn.
    `lingering` has the ports of releases that only keep the visitors who have a session there, and
    `returned` means that the current release is older than those.
    """

    balancing: Balancing
    within: Collection[str]
    ports: Mapping[str, int] = field(default_factory=dict)
    maintenance: bool = False
    drains: bool = False
    settled: bool = False
    lingering: Mapping[str, int] = field(default_factory=dict)
    returned: bool = False


def maintenance_during(run: Run) -> bool:
    """Return whether the site is in maintenance during the restarts."""
    found = any(run.readings.survey(member).maintenance for member in run.cluster.lb)
    return run.cluster.settings.maintenance or found


def settled_rotation(run: Run) -> Rotation:
    """Return the rotation after all restarts."""
    plan = run.decision.roll_plan()
    maintenance = run.cluster.settings.maintenance
    ports = plan.ports(plan.order)
    return Rotation(
        plan.after,
        plan.names,
        ports,
        maintenance,
        # The previous releases stop next.
        drains=not plan.beside.keys() <= plan.lingering.keys(),
        settled=True,
        lingering=plan.lingering,
        returned=plan.returned,
    )


def lb_secrets(run: Run) -> dict[str, bytes]:
    """Return the secret files that the deploy manages, by path; b"" if one must not exist."""
    files = {
        run.paths.certificate_file: _certificate(run),
        CertificatePaths.ticket_key: given_ticket_key(run),
    }
    return {path: secret for path, secret in files.items() if secret is not None}


def certificate_sum(run: Run, member: Member) -> str:
    """Return a checksum of the certificate; "" if the host gets it by itself."""
    settings = run.cluster.settings
    if settings.has_certificate_on_hosts:
        return run.readings.survey(member).certificate_sum or ""
    given = given_certificate(settings)
    return sha256(given).hexdigest() if given else ""


def _certificate(run: Run) -> bytes | None:
    """Return the content of the kit's certificate file: None to keep it, b"" to remove it."""
    settings, kits = run.cluster.settings, run.paths.certificate_file
    if not settings.uses_tls or settings.certificate_files(kits) != (kits, kits):
        return b""
    return given_certificate(settings)


def _nginx(run: Run, member: Member) -> HostNginx:
    return host_nginx(run.readings.survey(member))


def _actuators(run: Run, rotation: Rotation) -> set[str]:
    """Return Actuator's paths that visitors could reach on the app servers.

    During the restarts, these are the new path and the servers' current ones.
    """
    urls = {run.decision.actuator}
    if not rotation.settled:
        urls |= {run.readings.survey(server).actuator or "" for server in run.cluster.app}
    return {path for url in urls if (path := path_beside_the_site(url))}


def _texts(run: Run, member: Member, rotation: Rotation) -> dict[str, str | None]:
    site = SiteState(
        rotation.balancing,
        rotation.maintenance,
        _actuators(run, rotation),
        certificate_sum(run, member),
        ticket_sum(run),
    )
    moment = Moment(
        rotation.balancing,
        rotation.within,
        site,
        ports_without_default(run.cluster, run.readings.survey(member)),
        rotation.ports,
        rotation.lingering,
        rotation.returned,
    )
    return lb_files(run.cluster, member, _nginx(run, member), moment)


def placed_files(run: Run, member: Member, rotation: Rotation) -> list[PlacedFile]:
    """Return a load balancer's files for a rotation, except its worker limits."""
    texts = _texts(run, member, rotation)
    return [PlacedFile(path, text, plain) for path, text in texts.items() if text is not None]


def worker_sizes(run: Run, member: Member) -> dict[str, str]:
    """Return the limits of each nginx worker, as script variables."""
    nginx = _nginx(run, member)
    return {"connections": str(nginx.connections), "open_files": str(nginx.open_files)}


def fingerprint(run: Run, member: Member, rotation: Rotation) -> str:
    """Return the checksum of the files that a load balancer should have loaded."""
    return lb_fingerprint(_texts(run, member, rotation).values(), _nginx(run, member))


def is_loaded(run: Run, member: Member, wanted: str) -> bool:
    """Return whether nginx has loaded the files with that checksum."""
    if member.name in run.loaded:
        return run.loaded[member.name] == wanted
    survey = run.readings.survey(member)
    running = survey.nginx_active and survey.site_enabled and not shows_another(survey)
    return running and survey.lb_placed == survey.lb_loaded == wanted


def _placed(mode: str, path: str, content: bytes) -> str:
    """Return a line for lb.sh: a file's mode, path and content, which is empty to remove it."""
    return f"{mode} {path} {b64encode(content).decode()}\n"


def load(state: State, host: Host, run: Run, member: Member, rotation: Rotation) -> bool:
    """Install nginx's files and load them; if that fails, the host restores the previous files."""
    texts = _texts(run, member, rotation)
    wanted = lb_fingerprint(texts.values(), _nginx(run, member))
    texts |= dict.fromkeys(unused_defaults(run.cluster, run.readings.survey(member)))
    drain_timeout = run.cluster.settings.drain_timeout if rotation.drains else 0
    placed = [
        *(_placed("0600", path, secret) for path, secret in lb_secrets(run).items()),
        *(_placed("0644", path, (text or "").encode()) for path, text in texts.items()),
    ]
    variables = {
        "placed": "".join(placed),
        **worker_sizes(run, member),
        "fingerprint": wanted,
        "reload_timeout": str(RELOAD_TIMEOUT),
        "drain_timeout": str(drain_timeout),
    }
    # It may wait for a step of its own app, and for one of another app.
    timeout = 2 * BUSY_TIMEOUT + LOAD_TIMEOUT + drain_timeout
    result = change(run, host, "lb", variables, timeout)
    run.loaded[member.name] = wanted if result.succeeded else None
    if rotation.drains and any(line.startswith(GAVE_UP) for line in result.lines):
        servers = {server.name for server in run.cluster.app}
        run.waited_for |= servers.difference(rotation.within)
    return show(host, result)
