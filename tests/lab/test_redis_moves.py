"""The sessions get another namespace, by the steps that the deploy's refusal lists."""

import re
from collections.abc import Iterator

import pytest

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


def refused(site: Rig, *data: str, script: str = "deploy.py") -> str:
    before = site.started()
    outcome = site.deploy(CHANGE, *data, script=script)
    assert outcome.exit_code == 1 and site.started() == before, outcome.output
    return outcome.output


def follow(site: Rig, refusal: str, command: str) -> str:
    """Run a command with the options that the refusal gives it."""
    advice = re.search(rf"`session-cluster {command} INVENTORY ([^`]*)`", refusal)
    assert advice, refusal
    data = re.findall(r"--data (\S+)", advice[1])
    return site.deploy_well(CHANGE, *data, script=f"{command}.py").output


def test_advice_of_refusal_leads_to_new_namespace_and_counts_ended_sessions(site: Rig) -> None:
    first_revision = site.slots()["active"]["revision"]
    with site.client() as visitor:
        # nginx closes idle connections at a reload.
        visitor.headers["Connection"] = "close"
        visitor.post("/note", data={"text": "basket"})
        advice = refused(site)
        assert "as spring:session:*, but the settings say" in advice

        assert "1 in Redis" in follow(site, advice, "deploy")
        assert "basket" in visitor.get("/note").text
        too_early = refused(site)
        assert "its draining slot" in too_early, too_early
        assert "basket" in visitor.get("/note").text

        drained = follow(site, advice, "drain")
        assert "Sessions that end: 1 in Redis." in drained and ", 1 ended" in drained
        site.deploy_well(CHANGE)
        assert "basket" not in visitor.get("/note").text
        visitor.post("/note", data={"text": "parcel"})
        assert site.run("redis1", f"{ADMIN} --scan --pattern 'moved:sessions:*'").strip()

        rollback = refused(site, f"release={first_revision}", script="rollback.py")
        assert "The rollback would end those sessions." in rollback
        assert "parcel" in visitor.get("/note").text
