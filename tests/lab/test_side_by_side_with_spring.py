"""Visitors of the sample app notice no kind of release, however they reach the site."""

import json
from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.certificates import NAMES, issue
from lab.topology import Topology
from tests.lab import releases
from tests.lab.rig import WORKER, Rig, Seen
from tests.lab.test_unnoticed import NEXT_REQUEST_SECONDS, STICKY, assert_nothing_lost
from tests.lab.watched import watched_at

ALONE = "without=app2"


@pytest.fixture
def rig(lbs: int, family: str) -> Iterator[Rig]:
    counts = {"lb": lbs, "app": 2, "redis": 1}
    rig = Rig(Topology(f"session-test-beside{WORKER}", "bookworm", counts, family))
    with rig.running():
        yield rig


@pytest.mark.sweep
@pytest.mark.parametrize(("scheme", "lbs", "family"), [("HTTP", 1, "ipv4"), ("HTTPS", 2, "ipv6")])
def test_no_kind_of_release_is_noticed(
    rig: Rig, scheme: str, lbs: int, family: str, seen: Seen, tmp_path: Path
) -> None:
    https = (f"server_names={json.dumps(NAMES)}", *issue(rig.topology).data)
    site = https if scheme == "HTTPS" else ()
    rig.deploy_well(*site)

    def unnoticed(event: str, *data: str, script: str = "deploy.py", exit_code: int = 0) -> None:
        with (
            watched_at(f"{scheme}, lb={lbs}, {family}", rig, seen, *site) as watched,
            watched.visited(event) as traffic,
        ):
            outcome = rig.deploy(*site, *data, script=script)
            traffic.last(NEXT_REQUEST_SECONDS)
        assert outcome.exit_code == exit_code, outcome.output
        assert_nothing_lost(traffic.totals)

    new = releases.release(tmp_path / "next.jar")
    unnoticed("release", new)
    unnoticed("rollback", script="rollback.py")
    unnoticed("new settings", "session_timeout=31m")
    unnoticed("failed release", releases.that_answers_500(tmp_path / "bad.jar"), exit_code=1)
    unnoticed("switch to sticky", STICKY)
    unnoticed("release in sticky", STICKY, new)
    unnoticed("rollback to a release that still runs", STICKY, script="rollback.py")
    unnoticed("switch to clustered")
    rig.deploy_well(*site, ALONE)
    unnoticed("release on one server", new, ALONE)
