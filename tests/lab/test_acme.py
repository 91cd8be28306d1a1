"""Certificates from an ACME authority, which sends its challenges to either load balancer."""

import json
import socket
import ssl
from collections.abc import Iterator
from dataclasses import dataclass

import pytest
from cryptography import x509
from tenacity import retry, stop_after_delay, wait_fixed

from lab import commands
from lab.commands import LAB_INVENTORY, Outcome
from lab.ledger.traffic import Traffic
from session_cluster.shared.cluster.paths import Paths
from session_cluster.verify.target import open_target
from tests.lab.authority import DIRECTORY, Authority
from tests.lab.rig import APP, VISITORS, WORKER, Rig, Seen
from tests.lab.status_table import read_rows

NAME, ADDED, ELSEWHERE = "studio.example", "www.studio.example", "elsewhere.example"
REQUEST_STEP = "Request the site's certificate from the CA"
# Renews like certbot's timer, but at once, and even if no certificate is due.
RENEW = """
mkdir -p /run/systemd/system/certbot.service.d
cat >/run/systemd/system/certbot.service.d/now.conf <<'END'
[Service]
ExecStart=
ExecStart=certbot -q renew --force-renewal --no-random-sleep-on-renew
END
systemctl daemon-reload && systemctl start certbot.service
"""
RENEW_IF_DUE = """
rm /run/systemd/system/certbot.service.d/now.conf
systemctl daemon-reload && systemctl start certbot.service
"""
BROKEN_CONFIG = "/etc/nginx/conf.d/broken.conf"
NEWEST_SERIAL = f"openssl x509 -noout -serial -in {Paths(APP).lineage_folder}/cert.pem"


@dataclass(frozen=True)
class Site:
    """A lab whose load balancers get their certificates from an ACME authority."""

    rig: Rig
    authority: Authority

    @staticmethod
    def data(*names: str) -> tuple[str, ...]:
        """Return the settings of a deploy for these server names."""
        tls = (f"server_names={json.dumps(names)}", "tls=acme", f"acme_directory={DIRECTORY}")
        return ("session_profile=sticky", *tls)

    def deploy(self, *names: str) -> Outcome:
        """Deploy for these server names; return the outcome even if it failed."""
        return self.rig.deploy(*self.data(*names))

    def served_certificate(self, lb: str) -> x509.Certificate:
        """Return the certificate that a load balancer presents to visitors."""
        context = ssl.create_default_context()
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with (
            socket.create_connection((self.rig.address(lb), 443), timeout=10) as connection,
            context.wrap_socket(connection, server_hostname=NAME) as tls,
        ):
            return x509.load_der_x509_certificate(tls.getpeercert(binary_form=True) or b"")

    def served_certificates(self) -> list[x509.Certificate]:
        """Return the certificate of each load balancer."""
        return [self.served_certificate(lb) for lb in self.authority.lbs]


@pytest.fixture
def two_lbs_on_bookworm() -> Iterator[Rig]:
    """Yield new Debian 12 hosts with two load balancers."""
    rig = Rig.of(f"session-test-acme{WORKER}", "bookworm", lbs=2)
    with rig.running():
        yield rig


@pytest.fixture(params=["two_lbs", pytest.param("two_lbs_on_bookworm", marks=pytest.mark.sweep)])
def site(request: pytest.FixtureRequest) -> Site:
    rig: Rig = request.getfixturevalue(request.param)
    authority = Authority(rig)
    authority.begin()
    authority.lead(NAME, *authority.lbs)
    return Site(rig, authority)


@retry(stop=stop_after_delay(10), wait=wait_fixed(0.2), reraise=True)
def wait_until_served(site: Site, lb: str, serial: int) -> None:
    """Wait until nginx's new workers present the certificate with this serial number."""
    assert site.served_certificate(lb).serial_number == serial


def test_load_balancers_get_and_renew_their_own_acme_certificates(site: Site, seen: Seen) -> None:
    rig, authority = site.rig, site.authority
    first = site.deploy(NAME)
    assert first.exit_code == 0, first.output
    issued = site.served_certificates()
    assert all("Pebble" in certificate.issuer.rfc4514_string() for certificate in issued)
    assert issued[0].public_key() != issued[1].public_key()
    # The authority sent both challenges to the first load balancer, which forwarded one.
    forwarded = f'grep -c \'acme-challenge.*"upstream":"{rig.address("lb2")}\' '
    assert int(rig.run("lb1", f"{forwarded} /var/log/nginx/{APP}.access.json.log")) > 0
    second = site.deploy(NAME)
    assert (second.exit_code, second.changed) == (0, {}), second.output
    assert authority.orders == 2
    flags = [f"--data={item}" for item in site.data(NAME)]
    rows = read_rows(rig.status("--json", *flags).output)
    assert all(rows[lb]["certificate_days"] > 30 and not rows[lb]["drift"] for lb in authority.lbs)

    environment = commands.lab_environment(rig.topology)
    with (
        open_target(str(LAB_INVENTORY), site.data(NAME), environment) as target,
        Traffic(target, VISITORS) as traffic,
    ):
        for lb in authority.lbs:
            rig.run(lb, RENEW)
    seen(f"certificate renewal, {rig.topology.suite}", traffic)
    assert traffic.totals.clean, str(traffic.totals)
    renewed = site.served_certificates()
    assert not {certificate.serial_number for certificate in issued} & {
        certificate.serial_number for certificate in renewed
    }

    # If nginx could not load a renewed certificate, the next run of certbot's timer loads it.
    rig.run("lb1", f"echo nonsense >{BROKEN_CONFIG}; {{ {RENEW}}} || true")
    assert site.served_certificate("lb1") == renewed[0]
    newest = int(rig.run("lb1", NEWEST_SERIAL).rpartition("=")[2], 16)
    rig.run("lb1", f"rm {BROKEN_CONFIG} && {RENEW_IF_DUE}")
    wait_until_served(site, "lb1", newest)
    renewed = site.served_certificates()

    authority.lead(ELSEWHERE, "app1")
    orders = authority.orders
    refused = site.deploy(NAME, ELSEWHERE)
    assert refused.exit_code == 1 and authority.orders == orders
    message = f"{ELSEWHERE} leads to {rig.address('app1')}, but port 80 does not answer"
    assert message in refused.output, refused.output
    assert site.served_certificates() == renewed

    authority.lead(ADDED, *authority.lbs)
    added = site.deploy(NAME, ADDED)
    assert added.exit_code == 0, added.output
    assert REQUEST_STEP in added.changed
    for certificate in site.served_certificates():
        names = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
        assert set(names.get_values_for_type(x509.DNSName)) == {NAME, ADDED}

    authority.end()
    before = site.served_certificates()
    failed = site.deploy(NAME)
    assert failed.exit_code == 1, failed.output
    assert f"{DIRECTORY} issued no certificate:" in failed.output, failed.output
    assert site.served_certificates() == before
