"""One setting switches the session profile, and deploys revert manual edits."""

import pytest

from tests.lab.rig import APP, JAR_BOOT3, JAR_BOOT4, ROLLOUT, Rig

STICKY = "session_profile=sticky"
PICTURE = (
    b"GIF89a\x01\x00\x01\x00\x80\x00\x00\x00\x00\x00\xff\xff\xff,"
    b"\x00\x00\x00\x00\x01\x00\x01\x00\x00\x02\x02D\x01\x00;"
)


# With visitors, test_unnoticed.py covers this for Boot 4, and test_guestbook.py for 3.5.
@pytest.mark.sweep
@pytest.mark.parametrize(
    "jar", [pytest.param(JAR_BOOT4, id="Boot 4"), pytest.param(JAR_BOOT3, id="Boot 3.5")]
)
def test_profile_switches_to_sticky_and_back(cluster: Rig, jar: str) -> None:
    cluster.deploy_well(f"app_jar={jar}")
    cluster.verify_well()
    cluster.deploy_well(f"app_jar={jar}", STICKY)
    evidence = cluster.verify_well(STICKY).output
    assert "no keys added to Redis" in evidence
    assert "of 16 source networks, app1 serves 8, app2 serves 8" in evidence
    assert cluster.deploy_well(f"app_jar={jar}", STICKY).changed == {}
    cluster.deploy_well(f"app_jar={jar}")
    cluster.verify_well()


@pytest.mark.sweep
def test_local_profile_loses_sessions(cluster: Rig) -> None:
    cluster.deploy_well("session_profile=local", "allow_session_loss=true")
    with cluster.client() as client:
        assert client.get("/image").status_code == 200
        upload = client.post("/image", files={"image": ("story.gif", PICTURE, "image/gif")})
        assert upload.has_redirect_location
        statuses = [client.get("/image/raw").status_code for _ in range(4)]
    assert 404 in statuses, f"round robin over memory kept the session: {statuses}"


@pytest.mark.sweep
def test_spring_properties_reach_the_app(cluster: Rig) -> None:
    properties = 'spring_properties={"server.servlet.session.cookie.name": "STUDIO"}'
    cluster.deploy_well(STICKY, properties)
    with cluster.client() as client:
        client.post("/image", files={"image": ("story.gif", PICTURE, "image/gif")})
        assert "STUDIO" in client.cookies


@pytest.mark.in_place
def test_deploy_reverts_manual_edit_and_restarts_only_that_server(cluster: Rig) -> None:
    started = cluster.started()
    cluster.run("app2", f"echo 'SERVER_PORT=1' >>/etc/{APP}/{APP}.env")
    outcome = cluster.deploy_well()
    now = cluster.started()
    assert now["app1"] == started["app1"]
    assert now["app2"] != started["app2"]
    assert sorted(outcome.changed[ROLLOUT]) == ["app2", "lb1"]
    assert "SERVER_PORT=1\n" not in cluster.run("app2", f"cat /etc/{APP}/{APP}.env")
    cluster.verify_well()
    assert cluster.deploy_well().changed == {}


def test_deploy_reverts_manual_edit_of_nginx_without_restart(cluster: Rig) -> None:
    started = cluster.started()
    cluster.run("lb1", f"echo '# by hand' >>/etc/nginx/sites-available/{APP}")
    outcome = cluster.deploy_well()
    assert outcome.changed == {ROLLOUT: ["lb1"]}
    assert cluster.started() == started
