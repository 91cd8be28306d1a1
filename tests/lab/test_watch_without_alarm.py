"""Errors that a rollback wouldn't end cause none, and neither does the end of the run."""

import signal

import pytest

from tests.lab import releases
from tests.lab.browsers import browsing
from tests.lab.interrupting import started_deploy
from tests.lab.rig import wait_until

pytestmark = [pytest.mark.light, pytest.mark.one_server]
WATCH = "Watch the release"


def is_alone(rig):
    return all(set(rig.slots(name)) == {"active"} for name in rig.members("app"))


def test_quiet_site_is_judged_by_its_journey(cluster, tmp_path):
    release = releases.light(tmp_path / "quiet.jar")
    output = cluster.deploy_well(release, "watch_seconds=3").output
    assert "Too little traffic to compare errors (0 requests)" in output
    assert "Requests: 0 served, 0 failed" in output and is_alone(cluster)


def test_maintenance_is_no_error_of_the_release(cluster, target, tmp_path):
    with browsing(target, ["/note"]) as noted:
        cluster.deploy_well(
            releases.light(tmp_path / "m.jar"), "maintenance=true", "watch_seconds=8"
        )
        cluster.deploy_well(releases.light(tmp_path / "m.jar"))
    assert noted.errors


@pytest.mark.parametrize("ends", [True, False], ids=["short", "lasting"])
def test_release_stays_if_redis_fails_for_both(cluster, target, tmp_path, ends):
    before, data = (
        cluster.releases(),
        (releases.light(tmp_path / f"{ends}.jar"), "watch_seconds=20"),
    )
    with (
        browsing(target, ["/note"]) as noted,
        started_deploy(cluster, *data, until=WATCH) as deploy,
    ):
        cluster.run("redis1", "systemctl stop redis-server")
        wait_until(lambda: len(noted.errors) > 60)
        if not ends:
            assert "because the previous release fails its journey too" in "".join(deploy.lines())
        cluster.run("redis1", "systemctl start redis-server")
        assert deploy.finish() == (0 if ends else 1)
    assert not set(cluster.releases().values()) & set(before.values())


def test_release_stays_if_the_run_dies(cluster, tmp_path):
    before, release = cluster.releases(), releases.light(tmp_path / "orphan.jar")
    with started_deploy(cluster, release, "watch_seconds=300", until=WATCH) as deploy:
        assert "draining" in cluster.slots()
        deploy.send(signal.SIGKILL)
    wait_until(lambda: is_alone(cluster))
    assert cluster.releases() != before
    cluster.verify_well(release, only="healthy or releases")
