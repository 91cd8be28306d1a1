"""The app connects to Redis only with TLS."""

import shlex
from datetime import UTC, datetime

import pytest

from roles.engine.member import Member
from roles.x509.certificate import ENDS_SOON, covers, read_certificate
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.paths import Paths
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check

# Sends no password: any response, even an error, shows that Redis accepts connections without TLS.
PLAIN_PING = (
    "exec 3<>/dev/tcp/{address}/{port} && printf 'PING\\r\\n' >&3 && "
    "timeout 2 head -n 1 <&3 | tr -d '\\0'"
)


def test_its_certificate_is_for_its_address_and_lasts(
    target: Target, cluster: Cluster, redis: Member, evidence: Evidence
) -> None:
    address = f"{redis.url_address}:{cluster.settings.redis_tls_port}"
    # The session checks show that the app trusts the certificate's CA.
    options = f"-CAfile {Paths.redis_certificate} -partial_chain -verify_return_error"
    command = f"openssl s_client -connect {address} -verify_ip {redis.address} {options} </dev/null"
    answer = target.host(redis).run(f"{command} 2>&1")
    certificate = read_certificate(answer.stdout.encode()) if answer.succeeded else None
    check(
        redis.name,
        "Redis uses TLS, with the installed certificate for its address",
        expected=True,
        found=certificate is not None or answer.stdout.strip()[-300:],
        command=f"sudo sh -c {shlex.quote(command)}",
    )
    assert certificate is not None
    now = datetime.now(UTC)
    days = certificate.days_left(now)
    check(
        redis.name,
        f"its certificate is valid for at least {ENDS_SOON.days} more days",
        expected=True,
        found=certificate.ends - now >= ENDS_SOON or f"{days} days",
        command=f"systemctl status {Paths.redis_renewal}.timer",
    )
    assert covers(certificate.names, redis.address)
    evidence.saw(redis.name, f"Redis uses TLS; its certificate expires in {days} days")


@pytest.mark.parametrize("setting", ["redis_port", "redis_tls_port"])
def test_nobody_is_answered_without_tls(
    target: Target,
    cluster: Cluster,
    server: Member,
    redis: Member,
    setting: str,
    evidence: Evidence,
) -> None:
    port = getattr(cluster.settings, setting)
    if setting == "redis_port" and not target.host(redis).file(Paths.redis_only_tls).exists:
        pytest.skip("another app uses this Redis without TLS")
    command = f"bash -c {shlex.quote(PLAIN_PING.format(address=redis.address, port=port))}"
    found = str(target.host(server).run(command).stdout).strip()
    check(
        server.name,
        f"port {port} of {redis.name} accepts only TLS",
        expected="no response without TLS",
        found=found or "no response without TLS",
        command=command,
    )
    evidence.saw(server.name, f"can't connect without TLS to port {port} of {redis.name}")
