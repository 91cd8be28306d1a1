"""A TLS scanner finds no faults on a deployed load balancer."""

from datetime import UTC, datetime, timedelta

import pytest

from lab.certificates import NAMES, authority_file, issue
from roles.certificates.supplied import TLS_CIPHERS
from tests.lab.settled import Settled
from tests.lab.testssl import Rating, scan

PAGE = f"https://{NAMES[0]}/image"
# Like that of certificates from an authority.
VALIDITY = timedelta(days=89)
HSTS_SECONDS = 31_536_000
TLS_1_3 = {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"}

# Findings that are acceptable here, each with the reason.
WAIVERS = {
    "cert_revocation": "the lab's authority keeps no list of what it has revoked",
    "security_headers": "what an app's pages may do is the app's to say",
}
# Acceptable findings that only appear with some apps or versions, or on some machines.
OCCASIONAL_WAIVERS = {
    "BREACH": "pages are compressed; the secrets in one are the app's to mask (docs/nginx.md)",
    "cipher_order": "every cipher is a good one, so a phone may choose what it does fast (Mozilla)",
    "engine_problem": "the scanner can't ask for Russia's own ciphers, which nobody offers here",
    "secure_renego": "it asks without a name, and such a handshake is refused",
    "sessionresumption_ticket": "it gives up now and then; the verification goes on with a session",
}
EXPECTED = {
    **dict.fromkeys(("SSLv2", "SSLv3", "TLS1", "TLS1_1"), "not offered"),
    "TLS1_2": "offered",
    "TLS1_3": "offered with final",
    "ALPN_HTTP2": "h2",
    "FS": "offered",
    "cert_chain_of_trust": "passed.",
    "certs_list_ordering_problem": "no",
    "OCSP_stapling": "not offered",
    "secure_client_renego": "not vulnerable",
}


@pytest.fixture(scope="module")
def rating(either: Settled, tmp_path_factory: pytest.TempPathFactory) -> Rating:
    rig = either.rig
    now = datetime.now(UTC)
    issued = issue(rig.topology, not_before=now - timedelta(days=1), not_after=now + VALIDITY)
    names = f'server_names=["{NAMES[0]}"]'
    rig.deploy_well(names, f"hsts_seconds={HSTS_SECONDS}", *issued.data)
    report = tmp_path_factory.mktemp("tls") / "report.json"
    return scan(rig.address("lb1"), PAGE, authority_file(rig.topology), report)


def test_scanner_finds_only_acceptable_faults(rating: Rating) -> None:
    assert rating.faults.keys() - OCCASIONAL_WAIVERS.keys() == WAIVERS.keys(), rating.faults


def test_tls_matches_mozillas_intermediate_configuration(rating: Rating) -> None:
    found = {name: rating.said.get(name) for name in EXPECTED}
    assert found == EXPECTED
    expected_ciphers = {cipher for cipher in TLS_CIPHERS.split(":") if "-ECDSA-" in cipher}
    assert rating.ciphers == expected_ciphers | TLS_1_3


def test_hsts_header_has_the_configured_duration(rating: Rating) -> None:
    assert f"(={HSTS_SECONDS} seconds)" in rating.said.get("HSTS_time", "")
