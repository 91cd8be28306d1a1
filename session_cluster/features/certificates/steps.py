"""Steps that create a self-signed certificate, or request one from a CA such as Let's Encrypt.

nginx serves the CA's HTTP challenge, so nginx must be running before a certificate is requested.
Until the CA has issued the certificate, nginx uses a self-signed certificate.

Each load balancer requests its own certificate, but the CA's validation request may reach any of
the load balancers. So if nginx lacks the challenge file, it forwards the request to the other load
balancers.
"""

from collections.abc import Iterable, Iterator
from datetime import UTC, datetime
from hashlib import sha256
from pathlib import Path

from roles.agent.health.judging import is_other_certificate
from roles.agent.limits import BUSY_TIMEOUT
from roles.engine.agent import PYTHON_PACKAGE
from roles.engine.declared_script import Script
from roles.engine.installed_files import checksum, in_base64
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, script_step, step
from roles.engine.templates import render
from roles.lb.old_files import adopted_files
from roles.lb.settings import LbSettings
from roles.lb.steps import TlsFiles
from roles.lb.tls_paths import TlsPaths
from roles.lb.tls_settings import is_address
from roles.x509.pem import missing_issuer
from session_cluster.features.certificates.plan import (
    certificate_on_host_error,
    has_automatic_renewal,
    needs_acme_certificate,
    needs_self_signed,
)
from session_cluster.features.certificates.supplied import supplied_certificate
from session_cluster.features.certificates.tickets import new_ticket_key, ticket_sum
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.output.plan import ToDo
from session_cluster.shared.run.run import Run

# How long certbot's renewal hook waits for a deploy that is changing nginx's files, in seconds.
HOOK_BUSY_TIMEOUT = 300
# The timeout for requesting the certificate, in seconds.
ACME_REQUEST_TIMEOUT = 300
# The timeout for checking that a host name leads to the load balancer, in seconds per name.
NAME_TIMEOUT = 60
# The lifetime of a self-signed certificate. The CA/Browser Forum allows at most 398 days for public
# certificates issued until March 2026. Some browsers apply that limit to self-signed certificates
# too.
SELF_SIGNED_DAYS = 397
SELF_SIGNED_TIMEOUT = 60
CERTIFICATES_SCRIPT = Script(
    "session_cluster/features/certificates/scripts/certificates.sh", inputs="alternatives days"
)
ACME_SCRIPT = Script(
    "session_cluster/features/certificates/scripts/acme.sh",
    inputs="asks moves directory email names renewal_hook_text renewal_retry_text leads_here",
)
ACME_LEAVE_SCRIPT = Script("session_cluster/features/certificates/scripts/acme_leave.sh")
SCRIPTS = Path(__file__).with_name("scripts")


def tls_files(run: Run, member: Member) -> TlsFiles:
    """Return the certificate and the ticket key that a load balancer gets with each reload."""
    settings, lbs = run.settings, run.cluster.lb
    kit_file, supplied = settings.paths.certificate_file, supplied_certificate(settings)
    uses_kit_file = settings.uses_tls and set(settings.certificate_files(kit_file)) == {kit_file}
    # None keeps a file, such as a self-signed certificate that the host has made.
    files = {
        kit_file: supplied if uses_kit_file else b"",
        settings.paths.ticket_key: new_ticket_key(run, lbs),
    }
    certificate_sum = sha256(supplied).hexdigest() if supplied else ""
    if settings.has_certificate_on_hosts:
        certificate_sum = run.facts(member).certificate_sum or ""
    secrets = {path: secret for path, secret in files.items() if secret is not None}
    return TlsFiles(secrets, certificate_sum, ticket_sum(run, lbs))


def chain_warnings(run: Run) -> Iterator[str]:
    if issuer := missing_issuer(supplied_certificate(run.settings) or b""):
        yield ToDo(
            f"tls_certificate {run.settings.tls_certificate!r} lacks the certificate of {issuer}, "
            "which browsers don't know: append it, as in fullchain.pem, unless your visitors trust "
            "it."
        )


def lb_error(settings: LbSettings, facts: HostFacts) -> str | None:
    """Return why a load balancer can't use the certificate that it already has."""
    shown, on_disk = facts.shown_certificate, facts.certificate
    is_shown = shown and not is_other_certificate(shown, on_disk)
    # Only Python can find out which certificate nginx serves, so assume the one on disk without it.
    may_be_served = on_disk and (is_shown or PYTHON_PACKAGE not in facts.packages)
    # An adopted site may keep the certificate that it already serves, even an invalid one.
    is_adopted = facts.adoption or adopted_files(settings, facts)
    if settings.own_site and is_adopted and may_be_served:
        return None
    return certificate_on_host_error(settings, facts, datetime.now(UTC))


def alternatives(names: Iterable[str]) -> str:
    """Return names in OpenSSL's notation for subject alternative names."""
    return ",".join(f"{'IP' if is_address(name) else 'DNS'}:{name}" for name in names)


@step("Create a self-signed certificate")
def make_self_signed(run: Run, member: Member) -> Commands:
    if needs_self_signed(run.settings, run.facts(member), datetime.now(UTC)):
        variables = {
            "alternatives": alternatives(run.settings.server_names),
            "days": str(SELF_SIGNED_DAYS),
        }
        yield script_step(run, CERTIFICATES_SCRIPT, variables, SELF_SIGNED_TIMEOUT)


def render_renewal_hook(paths: TlsPaths) -> str:
    """Return certbot's hook that makes nginx load renewed certificates."""
    return render(
        "letsencrypt/renewal-hooks/deploy/session-cluster.j2",
        **paths.variables,
        busy_timeout=HOOK_BUSY_TIMEOUT,
    )


def render_renewal_retry(paths: TlsPaths) -> str:
    """Return the drop-in for certbot.service that retries the renewal hook after a failure."""
    return render(
        "letsencrypt/systemd/system/certbot.service.d/session-cluster.conf.j2", **paths.variables
    )


def hook_sum(paths: TlsPaths) -> str:
    """Return the checksum of the renewal hook and its systemd drop-in, as facts.sh computes it."""
    return checksum(render_renewal_hook(paths), render_renewal_retry(paths))


@step("Request the site's certificate from the CA")
def request_from_ca(run: Run, member: Member) -> Commands:
    """Request a load balancer's certificate and enable its renewal, if necessary."""
    settings, paths = run.settings, run.settings.paths
    if settings.tls != "acme":
        return
    facts = run.facts(member)
    needs_certificate = needs_acme_certificate(settings, facts, datetime.now(UTC))
    if not needs_certificate and has_automatic_renewal(facts, hook_sum(paths)):
        return
    changes_ca = facts.acme is not None and facts.acme.directory != settings.acme_url
    variables = {
        "asks": "yes" if needs_certificate else "",
        "moves": "yes" if changes_ca else "",
        "directory": settings.acme_url,
        "email": settings.acme_email,
        "names": " ".join(settings.server_names),
        "renewal_hook_text": in_base64(render_renewal_hook(paths)),
        "renewal_retry_text": in_base64(render_renewal_retry(paths)),
        "leads_here": in_base64((SCRIPTS / "leads_here.py").read_text(encoding="utf-8")),
    }
    timeout = 2 * BUSY_TIMEOUT + ACME_REQUEST_TIMEOUT + NAME_TIMEOUT * len(settings.server_names)
    yield script_step(run, ACME_SCRIPT, variables, timeout)


@step("Stop renewing the CA's certificate")
def stop_renewing(run: Run, member: Member) -> Commands:
    """Stop renewing a certificate that is no longer configured."""
    if run.settings.tls != "acme" and run.facts(member).acme:
        yield script_step(run, ACME_LEAVE_SCRIPT, {}, BUSY_TIMEOUT)
