"""Deploys to a host on which another process locks apt, or a package source is unavailable."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest
from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from roles.agent.limits import RENEW_SECONDS
from tests.lab.interrupting import Interrupted, deploying
from tests.lab.rig import APP, Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

FRONTEND, LISTS = "/var/lib/dpkg/lock-frontend", "/var/lib/apt/lists/lock"
# The tests of package_lists.sh cover all of apt's locks, so one is enough for a deploy.
LOCKS = [FRONTEND, pytest.param(LISTS, marks=pytest.mark.sweep)]
INSTALL_STEP = "Install the packages of each host's role"
FIND_PACKAGE = "command -v curl || true"
DEPLOY_LOCK = f"/var/lib/session-cluster/{APP}/lock"
# Locks a file with fcntl, like apt, until it is stopped.
HOLD_LOCK = """\
use Fcntl;
$0 = "unattended-upgr";
open(my $file, ">>", $ARGV[0]) or die;
my $lock = pack("s s x4 q q i x4", F_WRLCK, 0, 0, 0, 0);
fcntl($file, F_SETLK, $lock) or die;
sleep;
"""
HOLDER_PID = "$(systemctl show -p MainPID --value holder)"


@pytest.fixture
def without_package(cluster: Rig) -> Rig:
    """Return a cluster in which app1 lacks a package that it needs."""
    cluster.run("app1", "apt-get remove -qq curl")
    return cluster


@contextmanager
def lock_held(cluster: Rig, lock: str) -> Iterator[str]:
    """Hold a lock of apt on app1; yield the holder's description that a deploy prints."""
    cluster.run("app1", f"systemd-run -q --unit=holder perl -e '{HOLD_LOCK}' {lock}")
    try:
        is_held = f"grep -qs POSIX /proc/{HOLDER_PID}/fdinfo/*"
        cluster.run("app1", f"while systemctl is-active -q holder && ! {is_held}; do :; done")
        process = cluster.run("app1", f"echo {HOLDER_PID}").strip()
        yield f"unattended-upgr (process {process}), which holds {lock}"
    finally:
        cluster.run("app1", "systemctl stop holder")


@contextmanager
def waiting_deploy(cluster: Rig, lock: str) -> Iterator[Interrupted]:
    """Yield a deploy that waits for a lock; release the lock at the end, so that it succeeds."""
    with deploying(cluster) as deploy:
        with lock_held(cluster, lock) as holder:
            message = f"waiting up to 300 s for {holder}"
            assert any(message in line for line in deploy.lines()), "the deploy did not wait"
            yield deploy
        assert deploy.finish() == 0
    assert cluster.run("app1", FIND_PACKAGE)


@retry(
    stop=stop_after_delay(3 * RENEW_SECONDS),
    wait=wait_fixed(0.5),
    retry=retry_if_result(lambda renewed: not renewed),
)
def wait_until_deploy_lock_is_renewed(cluster: Rig, host: str) -> bool:
    age = cluster.run(host, f"echo $(($(date +%s) - $(stat -c %Y {DEPLOY_LOCK})))")
    return int(age) <= RENEW_SECONDS


@pytest.mark.parametrize("lock", LOCKS)
def test_deploy_waits_for_apt_and_renews_its_own_lock(without_package: Rig, lock: str) -> None:
    with waiting_deploy(without_package, lock) as deploy:
        without_package.run("app1", f"touch -d '60 seconds ago' {DEPLOY_LOCK}")
        wait_until_deploy_lock_is_renewed(without_package, "app1")
        assert deploy.process.poll() is None


@pytest.mark.parametrize("lock", LOCKS)
def test_deploy_gives_up_on_apt_lock_after_configured_time(without_package: Rig, lock: str) -> None:
    with lock_held(without_package, lock) as holder:
        outcome = without_package.deploy("apt_lock_timeout=1")
    assert outcome.exit_code == 1
    assert f"gave up after 1 s waiting for {holder}: nothing was installed" in outcome.output
    assert "or raise apt_lock_timeout" in outcome.output
    assert "Traceback" not in outcome.output
    assert not without_package.run("app1", FIND_PACKAGE)
    without_package.serves()


def test_deploy_succeeds_with_unavailable_package_source(without_package: Rig) -> None:
    source = "/etc/apt/sources.list.d/dead.list"
    without_package.run("app1", f"echo 'deb file:/nowhere stable main' >{source}")
    try:
        outcome = without_package.deploy_well()
    finally:
        without_package.run("app1", f"rm {source}")
    assert "some package lists could not be refreshed; using the existing ones:" in outcome.output
    assert "E: The repository 'file:/nowhere stable Release' does not have" in outcome.output
    assert outcome.changed == {INSTALL_STEP: ["app1"]}
    assert without_package.run("app1", FIND_PACKAGE)
