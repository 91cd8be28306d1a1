from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from paramiko import ECDSAKey

from roles.engine.errors import RefusedError
from roles.engine.ssh.connecting import ADVICE
from roles.engine.steps.failures import stop_run
from tests.unit.doubles.loopback_deploy import deploy
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.ssh_server import LOOPBACK

pytestmark = pytest.mark.thorough


def failed_host(name: str, **advice: str) -> Any:
    return SimpleNamespace(name=name, connector_data=advice)


def stop(*failed: Any) -> str:
    state: Any = SimpleNamespace(failed_hosts=failed)
    with pytest.raises(RefusedError) as refused:
        stop_run(state)
    return str(refused.value)


def test_stop_run_names_the_failed_hosts() -> None:
    message = stop(failed_host("app2"), failed_host("app1"))
    assert message == "The run stopped at app1, app2, for the reason above."


def test_stop_run_gives_the_advice_for_each_unreachable_host() -> None:
    message = stop(
        *(failed_host(name, **{ADVICE: f"{name} is down."}) for name in ("app2", "app1"))
    )
    advice = "app1 is down. app2 is down."
    hint = "To deploy without unreachable hosts, add --data without=app1,app2."
    assert message == f"Nothing was changed. {advice} {hint}"


def test_deploy_prints_advice_if_no_host_is_reachable(tmp_path: Path) -> None:
    port = unused_port()
    result = deploy(tmp_path, ssh_hostname=LOOPBACK, ssh_port=port)
    assert result.returncode == 1 and "Traceback" not in result.stderr
    message = f"Nothing was changed. 192.0.2.1 does not answer at {LOOPBACK}, port {port}: check"
    assert message in result.stderr


@pytest.mark.parametrize("kind", ["missing", "public", "binary"])
def test_deploy_refuses_an_unusable_ssh_key(tmp_path: Path, kind: str) -> None:
    key = tmp_path / "id"
    if kind == "public":
        key.write_text(f"ecdsa-sha2-nistp256 {ECDSAKey.generate().get_base64()}\n")
    if kind == "binary":
        key.write_bytes(b"\xff\xfe\0")
    result = deploy(tmp_path, ssh_hostname=LOOPBACK, ssh_port=unused_port(), ssh_key=str(key))
    assert result.returncode == 1 and "Traceback" not in result.stderr
    assert "Nothing was changed. The ssh_key of 192.0.2.1 can't be used (" in result.stderr
    assert "set it to the path of a private key on this machine." in result.stderr
