"""Self-signed certificates, which load balancers create before nginx uses them."""

from collections.abc import Iterable
from datetime import UTC, datetime
from ipaddress import ip_address

from roles.certificates.facts import CertificateFacts
from roles.certificates.plan import needs_self_signed
from roles.certificates.settings import CertificateSettings
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, script_step, step
from roles.engine.steps.run import RoleRun

# The longest lifetime that browsers accept (CA/Browser Forum's rule until March 2026, which some of
# them apply to self-signed certificates too).
DAYS = 397
TIMEOUT = 60
CertificateRun = RoleRun[CertificateSettings, CertificateFacts]


def alternatives(names: Iterable[str]) -> str:
    """Return names in OpenSSL's notation for subject alternative names."""
    return ",".join(f"{'IP' if _is_address(name) else 'DNS'}:{name}" for name in names)


def _is_address(name: str) -> bool:
    try:
        ip_address(name)
    except ValueError:
        return False
    return True


@step("Create a self-signed certificate")
def make_certificate(run: CertificateRun, member: Member) -> Commands:
    if needs_self_signed(run.settings, run.facts(member), datetime.now(UTC)):
        variables = {"alternatives": alternatives(run.settings.server_names), "days": str(DAYS)}
        yield script_step(run, "certificates", variables, TIMEOUT)
