"""A certificate that is already on the load balancers, where another tool renews it."""

import json
from pathlib import Path

from lab.certificates import NAMES, Issued, issue
from tests.lab.rig import ROLLOUT, Rig
from tests.lab.settled import Settled

CERTIFICATE, KEY = "/etc/ssl/site.pem", "/etc/ssl/private/site.key"
DATA = (
    f"server_names={json.dumps(NAMES)}",
    "tls=files",
    f"tls_certificate=host:{CERTIFICATE}",
    f"tls_key=host:{KEY}",
)


def place_certificate(rig: Rig, issued: Issued) -> None:
    """Write a certificate and its key to each load balancer, like the tool that renews it."""

    def write(file: str, content: Path) -> str:
        return f"cat >{file} <<'END'\n{content.read_text(encoding='ascii')}END\n"

    for lb in rig.members("lb"):
        rig.run(lb, f"umask 077\n{write(CERTIFICATE, issued.certificate)}{write(KEY, issued.key)}")


def test_deploy_loads_renewed_host_certificate_and_refuses_wrong_one(either: Settled) -> None:
    rig = either.rig
    place_certificate(rig, issue(rig.topology, "first"))
    rig.deploy_well(*DATA)
    assert rig.deploy_well(*DATA).changed == {}
    place_certificate(rig, issue(rig.topology, "second"))
    assert rig.deploy_well(*DATA).changed == {ROLLOUT: rig.members("lb")}
    # The verification compares the file on each load balancer with the served certificate.
    rig.verify_well(*DATA, only="certificate or modes")
    place_certificate(rig, issue(rig.topology, "elsewhere", names=("elsewhere.example",)))
    before = rig.files()
    refused = rig.deploy(*DATA)
    assert refused.exit_code == 1 and "Traceback" not in refused.output
    message = (
        f"the certificate of 'host:{CERTIFICATE}' (tls_certificate) is for elsewhere.example, but"
    )
    assert message in refused.output, refused.output
    assert rig.files() == before
