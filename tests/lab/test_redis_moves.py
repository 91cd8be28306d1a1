"""The sessions get another namespace, by the steps that the deploy's refusal lists."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.light import light_jar
from tests.lab import releases
from tests.lab.following import follow, refusal_of
from tests.lab.removal import ADMIN
from tests.lab.rig import Rig

pytestmark = pytest.mark.light
CHANGE, STICKY = "session_namespace=moved", "session_profile=sticky"


@pytest.fixture
def site(cluster: Rig) -> Iterator[Rig]:
    """Provide a cluster with an empty Redis, and let the next test return to the old namespace."""
    cluster.run("redis1", f"{ADMIN} flushall")
    yield cluster
    cluster.deploy_well(STICKY)
    cluster.stop_draining(STICKY)


def test_advice_of_refusal_leads_to_new_namespace_and_counts_ended_sessions(
    site: Rig, tmp_path: Path
) -> None:
    first_revision = site.slots()["active"]["revision"]
    first_releases = site.releases()
    with site.client() as visitor:
        # nginx closes idle connections at a reload.
        visitor.headers["Connection"] = "close"
        visitor.post("/note", data={"text": "basket"})
        advice = refusal_of(site, CHANGE)
        assert "as spring:session:*, but the settings say" in advice

        assert "1 in Redis" in follow(site, advice, "deploy", CHANGE)
        assert "basket" in visitor.get("/note").text
        too_early = refusal_of(site, CHANGE)
        assert "its draining slot" in too_early, too_early
        assert "basket" in visitor.get("/note").text

        drained = follow(site, advice, "drain", CHANGE)
        assert "Sessions that end: 1 in Redis." in drained and ", 1 ended" in drained
        site.deploy_well(CHANGE, releases.light(tmp_path / "next.jar"))
        assert "basket" not in visitor.get("/note").text
        visitor.post("/note", data={"text": "parcel"})
        assert site.run("redis1", f"{ADMIN} --scan --pattern 'moved:sessions:*'").strip()

        rollback = refusal_of(site, CHANGE, f"release={first_revision}", script="rollback.py")
        assert "The rollback would end those sessions." in rollback
        assert site.releases() != first_releases
        follow(site, rollback, "deploy", CHANGE, JAR=light_jar(site.topology))
        assert site.releases() == first_releases
        assert "parcel" in visitor.get("/note").text
