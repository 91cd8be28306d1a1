"""What happens to hosts between runs: they repair it, or the status and the plan name it."""

import pytest

from lab.light import JAVA
from session_cluster.shared.cluster.paths import Paths
from tests.lab import releases
from tests.lab.rig import APP, WORKER, Rig, wait_until

pytestmark = pytest.mark.light
PATHS = Paths(APP)


@pytest.fixture(scope="module")
def rig():
    with Rig.of(f"session-accidents{WORKER}", "bookworm", servers=1, light=True).running() as rig:
        assert "The site is new" in rig.deploy_well().output
        yield rig


def problems(rig):
    return rig.status("--json").output


def test_disk_that_fills_is_named_before_it_is_full(rig):
    assert "the disk of /var/log" not in problems(rig)
    rig.run("redis1", "mount -t tmpfs -o size=20m none /var/log")
    try:
        assert "the disk of /var/log has only 20 MB left: `du" in problems(rig)
    finally:
        rig.run("redis1", "umount -l /var/log")


def test_large_access_log_is_rotated(rig):
    unit = f"session-cluster-{APP}-logs"
    rig.run("lb1", f"systemctl is-active {unit}.timer && systemctl is-enabled logrotate.timer")
    rig.run("lb1", f"truncate -s 101M {PATHS.access_log} && systemctl start {unit}")
    wait_until(
        lambda: rig.serves() or rig.run("lb1", f"find {PATHS.access_log} -size +0 -size -99"), 60
    )


def test_redis_returns_with_its_sessions_after_a_power_cut_has_left_zeros(rig):
    file = f"$(ls {PATHS.redis_data_folder}/appendonlydir/*.incr.aof)"
    with rig.client() as visitor:
        visitor.post(rig.page, content="a note")
        rig.run("redis1", f"systemctl stop redis-server; head -c 4096 /dev/zero >>{file}")
        rig.container("redis1").restart()
        wait_until(lambda: visitor.get(rig.page).text == "a note", 60)
    assert f"rm {PATHS.redis_damaged_file}" in problems(rig)


def test_replaced_java_is_named_in_the_status_and_the_plan(rig):
    # The light app's "Java".
    rig.run("app1", "cp -p /usr/bin/perl /usr/bin/perl.new && mv /usr/bin/perl.new /usr/bin/perl")
    assert "`session-cluster patch` restarts it" in problems(rig)
    assert "app1: Java was replaced" in rig.status().output
    assert "On app1, Java was replaced" in rig.deploy_well().output


def test_rollback_works_without_its_java_and_names_an_earlier_password(rig, tmp_path):
    password = 'app_environment={{"DB_PASSWORD": "{}"}}'.format
    rig.run("app1", f"cp -p {JAVA} /opt/old-java")
    rig.deploy_well("java_command=/opt/old-java", password("earlier"))
    before = rig.releases()
    rig.deploy_well(releases.light(tmp_path / "next.jar"), password("later"))
    rig.run("app1", "rm /opt/old-java")
    output = rig.deploy_well(script="rollback.py").output
    assert "/opt/old-java, so the restored revision will use the same Java" in output
    assert "values of DB_PASSWORD" in output
    assert rig.releases() == before


def test_stopped_app_restarts_with_its_sessions(rig):
    output = rig.deploy_well("session_profile=sticky", "restarts=in_place").output
    assert "Sessions: 0 moved" in output, "test visitors count"
    before = rig.started()
    with rig.client() as visitor:
        visitor.post(rig.page, content="a note")
        rig.run("app1", f"kill -STOP {before['app1']}")
        wait_until(lambda: visitor.get(rig.page).text == "a note" and rig.started() != before, 90)
        wait_until(lambda: visitor.get(rig.page).text == "a note", 30)
    assert "was stopped, and was restarted" in problems(rig)


def test_plan_names_an_app_that_gets_the_same_cookies(rig):
    other = ("app_name=other", "app_port=8090", "http_port=81", "session_profile=sticky")
    assert (
        f"share this site's cookies with {APP}" in rig.deploy_well(*other, flags=["--dry"]).output
    )
