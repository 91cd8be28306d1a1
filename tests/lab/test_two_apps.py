"""Nothing that happens to a second app on the same hosts affects visitors of the first one."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from lab.ledger.traffic import Traffic
from session_cluster.shared.cluster.paths import Paths
from session_cluster.verify.target import Target
from tests.lab.removal import remove_app
from tests.lab.rig import ACTIVE_UNIT, APP, JAVA_OPTS, VISITORS, Rig, Seen

pytestmark = pytest.mark.light

SECOND = ("app_name=second", "app_port=9090", "http_port=8090", "session_namespace=second")
OPTIONS = f"{JAVA_OPTS} -Danother=option"
SHARED = ("lb1", "redis1")
UNITS = {"lb1": "nginx", "app1": ACTIVE_UNIT, "app2": ACTIVE_UNIT, "redis1": "redis-server"}
FILES = {
    "lb1": f"/etc/nginx/sites-available/{APP} /etc/nginx/conf.d/{APP}-upstream.conf",
    "app1": f"/etc/{APP}/* /etc/systemd/system/{APP}.service /opt/{APP}/current/SHA256SUMS",
    "app2": f"/etc/{APP}/* /etc/systemd/system/{APP}.service /opt/{APP}/current/SHA256SUMS",
    "redis1": f"/etc/redis/{APP}.password",
}


def first_app(cluster: Rig) -> dict[str, str]:
    """Return the first app's processes, files and Redis rights on each host."""
    users = f"grep '^user {APP} ' {Paths.redis_users}"
    rights = {"redis1": cluster.run("redis1", users)}
    shown = "systemctl show -p MainPID -p ExecMainStartTimestamp"
    return {
        host: cluster.run(host, f"{shown} {unit} && sha256sum {FILES[host]}") + rights.get(host, "")
        for host, unit in UNITS.items()
    }


@pytest.fixture
def cluster_with_second_app(cluster: Rig) -> Iterator[Rig]:
    yield cluster
    remove_app(cluster, "second")


@pytest.mark.in_place
def test_second_app_does_not_affect_visitors_of_the_first(
    cluster_with_second_app: Rig, target: Target, seen: Seen
) -> None:
    cluster, alone = cluster_with_second_app, first_app(cluster_with_second_app)
    first = (OPTIONS,)
    with Traffic(target, VISITORS) as traffic, ThreadPoolExecutor(2) as pool:
        # Both deploys run at the same time, and take turns on shared hosts.
        at_once = list(pool.map(lambda app: cluster.deploy(*app), (first, SECOND)))
        before = first_app(cluster)
        failed = cluster.deploy(*SECOND, "app_java_opts=-XX:NoSuchOption")
        cluster.deploy_well(*SECOND, "session_profile=sticky")
        cluster.deploy_well(*SECOND, script="rollback.py")
        after = first_app(cluster)
        list(
            pool.map(
                lambda app: cluster.verify_well(*app, only="sessions or healthy"), (first, SECOND)
            )
        )
    seen(
        "a second app is added while the first one rolls; then it fails, switches and rolls back",
        traffic,
    )
    for outcome in at_once:
        assert outcome.exit_code == 0, outcome.output
    assert failed.exit_code == 1 and "health check failed: start" in failed.output
    assert traffic.totals.clean, str(traffic.totals)
    assert after == before
    assert {host: before[host] for host in SHARED} == {host: alone[host] for host in SHARED}
    for data in (first, SECOND):
        assert cluster.deploy_well(*data).changed == {}
    refused = cluster.deploy(*SECOND, "redis_port=6390")
    assert refused.exit_code == 1
    assert ":6379 as " in refused.output and ":6390 as " in refused.output
    # The second app's user can't read the first app's sessions.
    ask = "REDISCLI_AUTH=$(cat /etc/redis/second.password) redis-cli --user second"
    assert "NOPERM" in cluster.run("redis1", f"{ask} hgetall spring:session:sessions:x 2>&1")
