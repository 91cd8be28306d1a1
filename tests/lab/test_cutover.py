"""A session that begins in a cutover is found by old workers, and by a slower load balancer."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.client import HTTPConnection

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.lab.rig import APP, JAVA_OPTS, wait_until

pytestmark = pytest.mark.light

PATHS = Paths(APP)
STICKY, CLUSTERED = "session_profile=sticky", "session_profile=clustered"


@contextmanager
def delayed_reload(rig, host):
    """Hold the lock on nginx's files, as a run of another app does."""
    rig.run(host, f"systemd-run -q --collect -u other-run flock {PATHS.nginx_state}/step sleep 300")
    try:
        yield
    finally:
        rig.run(host, "systemctl stop other-run")


def connect(rig, host):
    connection = HTTPConnection(rig.address(host), timeout=10)
    connection.connect()
    return closing(connection)


def read_note(connection, cookie):
    connection.request("GET", "/note", headers={"Cookie": cookie})
    return connection.getresponse().read().decode()


@pytest.mark.parametrize(
    ("before", "after"),
    [
        (STICKY, (STICKY, f"{JAVA_OPTS} -Drelease=2")),
        pytest.param(STICKY, (CLUSTERED,), marks=pytest.mark.sweep),
        pytest.param(CLUSTERED, (STICKY,), marks=pytest.mark.sweep),
    ],
    ids=["release", "to clustered", "to sticky"],
)
def test_session_from_the_first_load_balancer_is_found_by_the_second(settled_two, before, after):
    rig = settled_two.after_a_deploy(before)
    rig.stop_draining(before)
    loaded = f"cat {PATHS.state}/lb"
    previous = rig.run("lb1", loaded)
    with ThreadPoolExecutor() as pool:
        with delayed_reload(rig, "lb2"), rig.client() as visitor:
            deploy = pool.submit(rig.deploy_well, *after)
            wait_until(lambda: deploy.done() or rig.run("lb1", loaded) != previous)
            answer = visitor.post("/note", data={"text": "remember"})
            cookie = answer.headers.get_list("Set-Cookie")[0].partition(";")[0]
            spare = connect(rig, "lb2")
            with connect(rig, "lb2") as connection:
                before_reload = read_note(connection, cookie)
        with spare as connection:
            wait_until(lambda: rig.run("lb2", "pgrep -f 'process is [s]hutting down'"))
            from_old_worker = read_note(connection, cookie)
        deploy.result()
    assert "remember" in before_reload and "remember" in from_old_worker
    assert rig.deploy_well(*after).changed == {}
