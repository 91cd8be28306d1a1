"""Planned changes over HTTPS, with one load balancer and with two, and two versions of nginx."""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from lab import commands
from lab.certificates import NAMES, issue
from lab.commands import LAB_INVENTORY
from session_cluster.verify.target import open_target
from tests.lab import releases
from tests.lab.browsing import assert_http2_downloads_are_whole
from tests.lab.rig import ROLLOUT, SPRING, Rig, Seen
from tests.lab.settled import Settled
from tests.lab.watched import Watched

pytestmark = pytest.mark.light
STICKY = "session_profile=sticky"


@dataclass(frozen=True)
class HttpsSite(Watched):
    """A lab whose site uses HTTPS, with a certificate of the lab's own authority."""

    rig: Rig
    data: tuple[str, ...]


@pytest.fixture
def site(either: Settled, seen: Seen, request: pytest.FixtureRequest) -> Iterator[HttpsSite]:
    """Yield the site; a test can pass more settings as the fixture's parameter."""
    rig = either.rig
    app_settings = getattr(request, "param", ())
    data = (*app_settings, f"server_names={json.dumps(NAMES)}", *issue(rig.topology).data)
    environment = commands.lab_environment(rig.topology)
    with open_target(str(LAB_INVENTORY), data, environment) as target:
        title = f"over HTTPS, {rig.topology.suite}, lb={len(target.cluster.lb)}"
        yield HttpsSite(target, seen, title, rig, data)


def test_visitors_notice_no_deploy_or_new_certificate_over_https(
    site: HttpsSite, tmp_path: Path
) -> None:
    rig, data = site.rig, site.data
    rig.deploy_well(*data)
    report = rig.verify_well(*data, only="tls or modes").output
    assert "lb1: its certificate covers studio.example, *.studio.example" in report
    with site.unnoticed("a deploy"):
        rig.deploy_well(*data, releases.light(tmp_path / "next.jar"))
    renewed = (*data, *issue(rig.topology, "renewed").data)
    lbs = rig.members("lb")
    release = releases.light(tmp_path / "next.jar")
    with site.unnoticed("another certificate"):
        assert rig.deploy_well(*renewed, release).changed == {ROLLOUT: lbs}
    assert rig.deploy_well(*renewed, release).changed == {}
    assert_http2_downloads_are_whole(rig, site.target, tmp_path, lbs)


@pytest.mark.sweep
@pytest.mark.parametrize("site", [SPRING], indirect=True, ids=["spring"])
def test_rollbacks_and_profile_changes_work_over_https(site: HttpsSite, tmp_path: Path) -> None:
    rig, data = site.rig, site.data
    rig.deploy_well(*data)
    with site.unnoticed("a release that can't read the sessions"):
        failed = rig.deploy(*data, releases.that_cannot_read_sessions(tmp_path / "bad.jar"))
    assert failed.exit_code == 1 and "health check failed: sessions: " in failed.output
    rig.deploy_well(*data, releases.release(tmp_path / "next.jar"))
    with site.unnoticed("a rollback"):
        rig.deploy_well(*data, script="rollback.py")
    sticky_by = "cookie" if len(rig.members("lb")) > 1 else "address"
    sticky = (*data, STICKY, f"sticky_by={sticky_by}")
    with site.interrupting("a change to sticky"):
        rig.deploy_well(*sticky)
    rig.verify_well(*sticky)
    with site.interrupting("a change back to clustered"):
        rig.deploy_well(*data)
