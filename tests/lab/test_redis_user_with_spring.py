"""Spring's session repositories work with the rights of the app's Redis user."""

import json
from base64 import b64decode

import pytest
from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from session_cluster.shared.visits.walk import new_picture
from tests.lab.removal import ADMIN
from tests.lab.rig import APP, Rig

NAMESPACE = "spring:session"
INDEXED = {
    "spring.session.data.redis.repository-type": "indexed",
    "logging.level.org.springframework.session.data.redis": "DEBUG",
}


@pytest.mark.sweep
def test_deploy_reports_a_namespace_that_the_app_sets_itself(cluster: Rig) -> None:
    # System properties override the environment, like an app's own code.
    names = ("spring.session.redis.namespace", "spring.session.data.redis.namespace")
    options = " ".join(f"-D{name}=elsewhere" for name in names)
    failed = cluster.deploy(f"app_java_opts={options}")
    assert failed.exit_code == 1 and "health check failed: smoke" in failed.output
    assert "Redis denied the app access to sessions under elsewhere:sessions:" in failed.output
    cluster.serves()


@retry(
    stop=stop_after_delay(20),
    wait=wait_fixed(0.2),
    retry=retry_if_result(lambda destroyed: not destroyed),
)
def wait_until_destroyed(cluster: Rig, session: str) -> bool:
    message = f"Publishing SessionDestroyedEvent for session {session}"
    return all(
        message in cluster.run(server, f"journalctl -q -u {APP} -o cat --since -5min")
        for server in ("app1", "app2")
    )


def test_indexed_repository_publishes_events_of_expired_sessions(cluster: Rig) -> None:
    cluster.run("redis1", f"{ADMIN} acl log reset")
    cluster.deploy_well(f"spring_properties={json.dumps(INDEXED)}")
    with cluster.client() as client:
        client.post("/image", files={"image": ("a.png", new_picture(), "image/png")})
        session = b64decode(client.cookies["SESSION"]).decode()
    # The session expires by itself; this only sets the time.
    expiry_key = f"{NAMESPACE}:sessions:expires:{session}"
    assert cluster.run("redis1", f"{ADMIN} pexpire {expiry_key} 1").strip() == "1"
    assert wait_until_destroyed(cluster, session)
    assert cluster.run("redis1", f"{ADMIN} acl log").strip() == ""
