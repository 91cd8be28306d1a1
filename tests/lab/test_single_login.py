"""`verify` and `drill` leave no login behind, so they suit apps with one session per user."""

import json

import pytest

from lab import commands
from lab.counting import counter_data
from tests.lab.rig import WORKER, Rig
from tests.lab.stranger import journey

pytestmark = pytest.mark.sweep
SAME_USER = journey(
    [{"post": "/login", "login": ["smoke", "secret"]}, {"get": "/", "shows": "Hello smoke"}]
)


@pytest.mark.parametrize(("profile", "servers"), [("sticky", 1), ("clustered", 2)])
@pytest.mark.parametrize("refuses", ["true", "false"], ids=["refusing", "displacing"])
def test_verify_and_drill_pass_repeatedly(profile, servers, refuses, tmp_path):
    environment = json.dumps({"LOGINS_REFUSE": refuses})
    app = (*counter_data("4"), f"session_profile={profile}", f"app_environment={environment}")
    with Rig.of(f"session-single{WORKER}", "bookworm", servers=servers).running() as rig:
        rig.deploy_well(*app)
        data = (*app, SAME_USER, f"backup_folder={tmp_path}")
        rig.verify_well(*data, only="test_sessions")
        if profile == "clustered":
            commands.backup(rig.topology, *data)
        rig.deploy_well(*data, "staging=true", script="drill.py")
        for _ in range(2):
            rig.verify_well(*data, only="test_sessions")
