"""Renders nginx's files for each stage of a run, and loads them."""

from base64 import b64encode
from collections.abc import Sequence
from dataclasses import dataclass
from hashlib import sha256

from roles.app.actuator import path_beside_the_site
from roles.certificates.given import given_certificate
from roles.certificates.paths import CertificatePaths
from roles.certificates.plan import shows_another
from roles.certificates.tickets import given_ticket_key, ticket_sum
from roles.engine.changes import change
from roles.engine.member import Member
from roles.engine.placed_files import PlacedFile, plain
from roles.engine.scripts import BUSY_TIMEOUT, ScriptResult
from roles.lb.backends import Backend
from roles.lb.conflicts import ports_without_default, unused_defaults
from roles.lb.files import lb_files, lb_fingerprint
from roles.lb.nginx_features import HostNginx, host_nginx
from roles.lb.site import SiteState
from roles.lb.upstream import render_upstream
from roles.run.run import Run
from roles.survey import HostSurvey

# How long nginx may take to replace its workers, in seconds.
RELOAD_TIMEOUT = 20
# For writing, checking, loading and restoring files, in addition to the drain, in seconds.
LOAD_TIMEOUT = 60


@dataclass(frozen=True)
class Routing:
    """The backends that a load balancer should have.

    With `drains`, a reload waits until open requests have ended. `is_final` means that all servers
    have their desired revision.
    """

    backends: Sequence[Backend]
    drains: bool = False
    is_final: bool = False


def _in_maintenance(run: Run, routing: Routing) -> bool:
    """Maintenance starts before the restarts, and ends after them."""
    found = any(run.readings.survey(member).maintenance for member in run.cluster.lb)
    return run.cluster.settings.maintenance or (found and not routing.is_final)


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


def _actuators(run: Run, routing: Routing) -> set[str]:
    """Return Actuator's paths that visitors could reach on the app servers.

    During the restarts, these are the new path and the servers' current ones.
    """
    urls = {run.decision.actuator}
    if not routing.is_final:
        urls |= {run.readings.survey(server).actuator or "" for server in run.cluster.app}
    return {path for url in urls if (path := path_beside_the_site(url))}


def _texts(run: Run, member: Member, routing: Routing) -> dict[str, str | None]:
    cluster, survey = run.cluster, run.readings.survey
    site = SiteState(
        _in_maintenance(run, routing),
        _actuators(run, routing),
        certificate_sum(run, member),
        ticket_sum(run),
    )
    stores = {each.profile for server in cluster.app for each in survey(server).revisions}
    has_swapped = len({*stores, run.decision.profile}) > 1
    upstream = render_upstream(cluster.settings, routing.backends, has_swapped)
    defaults = ports_without_default(cluster, survey(member))
    return lb_files(cluster, member, _nginx(run, member), upstream, site, defaults)


def placed_files(run: Run, member: Member, routing: Routing) -> list[PlacedFile]:
    """Return a load balancer's files for a routing, except its worker limits."""
    texts = _texts(run, member, routing)
    return [PlacedFile(path, text, plain) for path, text in texts.items() if text is not None]


def worker_sizes(run: Run, member: Member) -> dict[str, str]:
    """Return the limits of each nginx worker, as script variables."""
    nginx = _nginx(run, member)
    return {"connections": str(nginx.connections), "open_files": str(nginx.open_files)}


def fingerprint(run: Run, member: Member, routing: Routing) -> str:
    """Return the checksum of the files that a load balancer should have loaded."""
    return lb_fingerprint(_texts(run, member, routing).values(), _nginx(run, member))


def loaded_fingerprint(survey: HostSurvey) -> str | None:
    """Return the checksum of the files that nginx serves with; None if that is uncertain."""
    running = survey.nginx_active and survey.site_enabled and not survey.lacks_hold
    is_known = running and not shows_another(survey) and survey.lb_placed == survey.lb_loaded
    return survey.lb_loaded if is_known else None


def _placed(mode: str, path: str, content: bytes) -> str:
    """Return a line for lb.sh: a file's mode, path and content, which is empty to remove it."""
    return f"{mode} {path} {b64encode(content).decode()}\n"


def load(run: Run, member: Member, routing: Routing) -> ScriptResult:
    """Install nginx's files and load them; if that fails, the host restores the previous files."""
    texts = _texts(run, member, routing)
    wanted = lb_fingerprint(texts.values(), _nginx(run, member))
    texts |= dict.fromkeys(unused_defaults(run.cluster, run.readings.survey(member)))
    drain_timeout = run.cluster.settings.drain_timeout if routing.drains else 0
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
    return change(run, run.host(member), "lb", variables, timeout)
