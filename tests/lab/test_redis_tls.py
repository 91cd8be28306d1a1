"""TLS between the app and Redis is enabled, renewed and disabled without visitors noticing."""

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.lab.redis_hosts import ASK
from tests.lab.rig import Rig, Seen
from tests.lab.watched import unnoticed_at

TLS = "redis_tls=true"
# Replaces the certificate with one that expires in 5 days, as if its timer had not run.
ABOUT_TO_END = (
    f"rm {Paths.redis_certificate} && sed 's/^certificate_days=.*/certificate_days=5/' "
    f"{Paths.redis_renewal_script} >/root/once.sh && $(sed -n 's/^ExecStart=//p' "
    f"{Paths.redis_renewal_service} | sed 's,{Paths.redis_renewal_script},/root/once.sh,')"
)
CERTIFICATE_END = (
    "openssl s_client -connect 127.0.0.1:6380 </dev/null 2>/dev/null | openssl x509 -noout -enddate"
)


@pytest.mark.one_server
def test_redis_tls_is_enabled_renewed_and_disabled_unnoticed(cluster: Rig, seen: Seen) -> None:
    process = cluster.run("redis1", "systemctl show -p MainPID --value redis-server")
    with unnoticed_at("TLS to Redis", cluster, seen, "enabled"):
        enabled = cluster.deploy_well(TLS)
    assert enabled.changed["Enable the Redis protocols that the app servers need"] == ["redis1"]
    assert cluster.deploy_well(TLS).changed == {}
    verified = cluster.verify_well(TLS, only="redis_tls").output
    assert "app1: can't connect without TLS to port 6379 of redis1" in verified
    assert "Redis uses TLS; its certificate expires in 39" in verified
    cluster.run("redis1", ABOUT_TO_END)
    old_end = cluster.run("redis1", CERTIFICATE_END)
    assert "Redis' certificate expires on " in cluster.status("--data", TLS).output
    with unnoticed_at("TLS to Redis", cluster, seen, "a new certificate"):
        cluster.run("redis1", f"systemctl start {Paths.redis_renewal}")
        assert cluster.run("redis1", CERTIFICATE_END) != old_end
    # The apps must reconnect, and support the cipher that is fast in a JVM that has just started.
    cluster.run("redis1", f"{ASK} config set tls-ciphersuites TLS_CHACHA20_POLY1305_SHA256")
    cluster.run("redis1", f"{ASK} client kill type normal")
    cluster.verify_well(TLS, only="sessions")
    with unnoticed_at("TLS to Redis", cluster, seen, "disabled"):
        cluster.deploy_well()
    assert cluster.deploy_well().changed == {}
    assert "6380" not in cluster.run("redis1", "ss -Hltn")
    assert cluster.run("redis1", "systemctl show -p MainPID --value redis-server") == process
