"""Mistakes in group_data, inventories and --data are reported in a clear message."""

from pathlib import Path

import pytest

from tests.unit.doubles.forked import NO_CONNECTION, run_forked

pytestmark = pytest.mark.thorough

HOSTS = 'lb = ["192.0.2.1"]\napp = ["192.0.2.11"]\nredis = ["192.0.2.12"]\n'


def deploy(folder: Path, hosts: str, *data: str) -> str:
    """Return the error message of a deploy that is refused before it connects."""
    (folder / "site.py").write_text(hosts)
    result = run_forked("pyinfra", "-y", NO_CONNECTION, folder / "site.py", "deploy.py", *data)
    assert result.returncode == 1
    assert "Traceback" not in result.stderr and "pyinfra-debug.log" not in result.stderr
    return result.stderr.replace(f"{folder}/", "")


@pytest.mark.parametrize(
    ("file", "content", "message"),
    [
        ("site.py", b"\n maintenance = True\n", "group_data/site.py, line 2, is not valid Python"),
        ("site.py", b"maintenance = true\n", "In Python, write True."),
        ("site.py", "app_name = 'Ü'\n".encode("cp1252"), "site.py is not valid UTF-8 in line 1"),
        ("Site.py", b"maintenance = True\n", "the group is site, so rename it to site.py."),
    ],
)
def test_deploy_explains_mistakes_in_group_data(
    tmp_path: Path, file: str, content: bytes, message: str
) -> None:
    (tmp_path / "group_data").mkdir()
    (tmp_path / "group_data" / file).write_bytes(content)
    assert message in deploy(tmp_path, HOSTS)


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ('session_profile = "sticky"\n', "site.py has session_profile, but settings only have"),
        ('session_profile: "sticky"\n', "write session_profile = 'sticky'"),
        ('app = [("a", {"address": "1"}), ("a", {"address": "2"})]\n', "two hosts named"),
    ],
)
def test_deploy_explains_mistakes_in_inventory(tmp_path: Path, lines: str, message: str) -> None:
    assert message in deploy(tmp_path, HOSTS + lines)


def test_data_option_keeps_leading_zeros(tmp_path: Path) -> None:
    assert "app_name is '0042': expected" in deploy(tmp_path, HOSTS, "--data", "app_name=0042")
