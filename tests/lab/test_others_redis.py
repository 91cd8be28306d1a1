"""An external Redis: no SSH access, and its own user and TLS certificate."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from roles.redis.access import SYSTEM_CAS
from tests.lab.rig import APP, SPRING, Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]
PASSWORD = "S/e+c=r&t-of-the-stranger"
INVENTORY = """
from lab.inventory import lab_groups
from lab.topology import read_topology

_groups = lab_groups(read_topology())
lb = _groups["lb"]
app = _groups["app"]
redis = []
"""
CONFIGURATION = f"""
port 0
tls-port 7000
tls-cert-file /srv/stranger/cert.pem
tls-key-file /srv/stranger/key.pem
tls-ca-cert-file /srv/stranger/cert.pem
tls-auth-clients no
protected-mode no
save ""
user default off
user somebody on >{PASSWORD} ~spring:session:* &* +@all -@admin -@dangerous +info
"""
INSTALL = "apt-get update -qq && apt-get install -qq --no-install-recommends redis-server"
CERTIFICATE = (
    "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=stranger -addext "
    "subjectAltName=IP:{address} -keyout /dev/stdout -out /dev/stdout 2>/dev/null"
)


@pytest.fixture
def external_redis(sticky: Rig) -> Iterator[str]:
    """Start an external Redis on redis1, which is not in the inventory, and yield its address."""
    address = sticky.address("redis1")
    output = sticky.run("app1", CERTIFICATE.format(address=address))
    key, begin, certificate = output.partition("-----BEGIN CERTIFICATE-----")
    # Redis is missing if nothing has been deployed in `clustered` yet.
    sticky.run("redis1", f"command -v redis-server || ({INSTALL})")
    script = "mkdir -p /srv/stranger && cd /srv/stranger"
    for name, text in {"key.pem": key, "cert.pem": begin + certificate, "c": CONFIGURATION}.items():
        script += f" && cat >{name} <<'END' &&\n{text}\nEND\ntrue"
    sticky.run("redis1", f"{script} && systemd-run -q --unit=stranger redis-server /srv/stranger/c")
    ca_file = "/usr/local/share/ca-certificates/stranger.crt"
    sticky.run("app1", f"echo '{begin}{certificate}' >{ca_file} && update-ca-certificates")
    yield address
    sticky.deploy_well("session_profile=sticky")
    sticky.stop_draining("session_profile=sticky")
    sticky.run("redis1", "systemctl stop stranger && rm -r /srv/stranger")


def test_external_redis_stores_sessions_without_ssh_access(
    sticky: Rig, external_redis: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    inventory = tmp_path / "lab.py"
    inventory.write_text(INVENTORY)
    credentials = ("redis_user=somebody", "redis_password_from=STRANGERS", "redis_tls=true")
    settings = (*SPRING, f"redis_address={external_redis}", "redis_port=7000", *credentials)
    refused = sticky.deploy(*settings, inventory=inventory)
    assert refused.exit_code == 1 and "STRANGERS is missing or empty" in refused.output
    monkeypatch.setenv("STRANGERS", PASSWORD)
    deployed = sticky.deploy_well(*settings, inventory=inventory)
    verified = sticky.verify_well(*settings, inventory=inventory, only="sessions or healthy")
    assert "sessionAttr:uploadedImage contains exactly what the visitor sent" in verified.output
    assert PASSWORD not in deployed.output + verified.output
    # The health checks and the verification have removed their keys.
    cli = f"REDISCLI_AUTH='{PASSWORD}' redis-cli --user somebody -h {external_redis} -p 7000"
    cli += f" --tls --cacert {SYSTEM_CAS}"
    assert sticky.run("app1", f"{cli} --scan").strip() == ""
    assert sticky.run("app1", f"{cli} ping").strip() == "PONG"
    assert f"{external_redis}" in sticky.run("app1", f"grep REDIS_HOST /etc/{APP}/{APP}.env")
    assert sticky.deploy_well(*settings, inventory=inventory).changed == {}
