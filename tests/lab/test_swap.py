"""One setting switches the session profile of each version of Spring Boot."""

import pytest

from tests.lab.rig import JAR_BOOT3, JAR_BOOT4, Rig

STICKY = "session_profile=sticky"


# With visitors, test_sequences.py covers this for Boot 4, and test_guestbook.py for 3.5.
@pytest.mark.sweep
@pytest.mark.parametrize(
    "jar", [pytest.param(JAR_BOOT4, id="Boot 4"), pytest.param(JAR_BOOT3, id="Boot 3.5")]
)
def test_profile_switches_to_sticky_and_back(cluster: Rig, jar: str) -> None:
    cluster.deploy_well(f"app_jar={jar}")
    cluster.verify_well()
    cluster.deploy_well(f"app_jar={jar}", STICKY)
    evidence = cluster.verify_well(STICKY).output
    assert "Redis has no key for the test session" in evidence
    assert "of 16 source networks, app1 serves 8, app2 serves 8" in evidence
    assert cluster.deploy_well(f"app_jar={jar}", STICKY).changed == {}
    cluster.deploy_well(f"app_jar={jar}")
    cluster.verify_well()
