"""The profile `local` shows what happens without shared sessions and without affinity."""

import pytest

from tests.lab.rig import Rig

pytestmark = pytest.mark.light


def test_local_profile_loses_sessions(cluster: Rig) -> None:
    data = ("session_profile=local", "allow_session_loss=true")
    cluster.deploy_well(*data)
    with cluster.client() as client:
        assert client.post(cluster.page, content="a note").status_code == 200
        assert {client.get(cluster.page).text for _ in range(4)} == {"a note", "no note"}
