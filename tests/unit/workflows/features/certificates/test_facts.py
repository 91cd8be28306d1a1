"""Facts about a load balancer's certificate and its renewal."""

import pytest
import trustme

from roles.agent.health.judging import is_other_certificate
from roles.x509.certificate import read_certificate
from session_cluster.commands.check.processes import unused_port
from session_cluster.commands.status.certificates import served_or_installed_certificate
from session_cluster.features.certificates.facts import FoundAcme
from session_cluster.features.certificates.settings import LETS_ENCRYPT
from session_cluster.features.certificates.steps import (
    hook_sum,
    render_renewal_hook,
    render_renewal_retry,
)
from session_cluster.shared.cluster.paths import Paths
from tests.unit.doubles.certificates import make_certificate
from tests.unit.doubles.folder_host import FolderHost
from tests.unit.doubles.named_server import named_server

pytestmark = pytest.mark.thorough


def serves_other_certificate(facts):
    return is_other_certificate(facts.shown_certificate, facts.certificate)


def test_facts_have_ca_and_installed_renewal_hook(host: FolderHost) -> None:
    assert host.facts().acme is None
    host.write("letsencrypt/renewal.conf", f"[renewalparams]\nserver = {LETS_ENCRYPT}\n")
    assert host.facts().acme == FoundAcme(LETS_ENCRYPT, None, renews=True)
    paths = Paths("site")
    host.write("letsencrypt/hook", render_renewal_hook(paths)).chmod(0o755)
    host.write("letsencrypt/retry", render_renewal_retry(paths))
    assert host.facts().acme == FoundAcme(LETS_ENCRYPT, hook_sum(paths), renews=True)


def test_served_certificate_takes_precedence_over_file(host: FolderHost) -> None:
    old, new = (trustme.CA().issue_cert("shop.example") for _ in range(2))
    host.write("certificate.pem", new.cert_chain_pems[0].bytes().decode())
    with named_server(old) as server:
        found = host.facts(shown_at=str(server.port))
        assert serves_other_certificate(found)
        assert served_or_installed_certificate(found) == read_certificate(
            old.cert_chain_pems[0].bytes()
        )
        host.write("certificate.pem", old.cert_chain_pems[0].bytes().decode())
        assert not serves_other_certificate(host.facts(shown_at=str(server.port)))
    # If nginx does not respond, the certificate in its file counts.
    silent = host.facts(shown_at=str(unused_port()))
    assert not serves_other_certificate(silent) and served_or_installed_certificate(silent)


def test_facts_have_certificate_and_only_public_part_of_key(host: FolderHost) -> None:
    made = make_certificate("shop.example", "www.shop.example")
    host.write("certificate.pem", (made.key + made.certificate).decode())
    found = host.facts()
    assert found.certificate == made.certificate
    # In the kit's own file, certificate and key always match, so facts.sh skips the check.
    assert found.certificate_key is None and found.certificate_sum is None
    host.write("key.pem", made.key.decode())
    found = host.facts(certificate_key="key.pem")
    assert (
        found.certificate_sum
        and found.certificate_key
        and found.certificate_key.startswith(b"-----BEGIN PUBLIC KEY")
    )
    assert "PRIVATE" not in repr(found)
