"""The readiness check finds an app's own path and port; a wrong path fails the deploy."""

import json
import re

import pytest

from tests.lab.rig import ROLLOUT, Rig
from tests.lab.status_table import read_rows

CONTEXT_PATH = '"server.servlet.context-path": "/shop"'
JOURNEY = [
    {"get": "/shop/image"},
    {"post": "/shop/image", "file": {"image": "{unique}"}},
    {"get": "/shop/image/raw", "gives": "{unique}", "attribute": "uploadedImage"},
]
SHOP = (
    f'spring_properties={{{CONTEXT_PATH}, "management.server.port": 9090}}',
    f"journey={json.dumps(JOURNEY)}",
)


@pytest.mark.sweep
def test_readiness_check_uses_context_path_and_management_port(cluster: Rig) -> None:
    cluster.deploy_well(*SHOP)
    verified = cluster.verify_well(*SHOP).output
    assert re.search("port 1?9090 is bound to 127.0.0.1", verified)
    overrides = [part for item in SHOP for part in ("--data", item)]
    rows = read_rows(cluster.status("--json", *overrides).output)
    assert [rows[name]["health"] for name in ("app1", "app2")] == ["ready", "ready"]
    wrong = cluster.deploy(
        f"spring_properties={{{CONTEXT_PATH}}}", SHOP[1], "readiness_path=/shop/nowhere"
    )
    assert wrong.exit_code == 1, wrong.output
    assert "/shop/nowhere answered 404, and waiting does not change that" in wrong.output
    assert "readiness_path" in wrong.output and "readiness_port" in wrong.output
    assert "Active releases: " in wrong.output
    # nginx has blocked both Actuator paths until now; the app's port no longer has one.
    assert cluster.deploy_well(*SHOP).changed == {ROLLOUT: ["lb1"]}
