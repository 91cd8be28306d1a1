"""Operators' Python files, in any encoding and with common mistakes."""

from pathlib import Path
from typing import Any

import pytest

from roles.engine.errors import RefusedError
from session_cluster.shared.startup.operator_files import (
    groups_of,
    misnamed_file,
    run_file,
    settings_of,
    stray_settings,
)

WORD = "grün"
TEXT = f'app_name = "{WORD}"\n'


def refusal(folder: Path, text: str) -> str:
    """Return the error message for an inventory file with this text."""
    file = folder / "site.py"
    file.write_text(text)
    with pytest.raises(RefusedError) as refused:
        groups_of(file, run_file(file))
    return str(refused.value)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
def test_file_is_read_with_any_mark_and_line_endings(
    tmp_path: Path, encoding: str, end: str
) -> None:
    file = tmp_path / "site.py"
    file.write_bytes(f"# {WORD}\n{TEXT}".replace("\n", end).encode(encoding))
    assert settings_of(run_file(file)) == {"app_name": WORD}


@pytest.mark.parametrize("head", ["# -*- coding: cp1250 -*-\n", "# Łódź\r\n# coding=cp1250\r\n"])
def test_coding_line_is_honoured(tmp_path, head):
    file = tmp_path / "site.py"
    file.write_bytes(f"{head}city = 'Łódź'".encode("cp1250"))
    assert settings_of(run_file(file)) == {"city": "Łódź"}


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("a = 1\nmaintenance = true\n", "line 2, fails (NameError: name 'true' is not defined)"),
        ("maintenance = true\n", "In Python, write True."),
        ("# coding: klingon\n", "has a wrong coding line (unknown encoding: klingon)"),
        ("lb = [\n", "line 1, is not valid Python ("),
        ('\nsession_profile: "sticky"\n', "line 2, sets nothing; write session_profile = 'sticky'"),
        ("lb = [1]\n", "the group lb has 1: a host is a name"),
        ('lb = ("www1", {"address": "x"})\n', "the group lb has {'address': 'x'}"),
        (
            'app = [("app1", {"address": "a"}), ("app1", {"address": "b"})]\n',
            "the group app has two hosts named app1",
        ),
    ],
)
def test_mistake_is_reported_with_the_file_and_a_hint(
    tmp_path: Path, text: str, message: str
) -> None:
    found = refusal(tmp_path, text)
    assert found.startswith(f"{tmp_path}/site.py") and message in found


@pytest.mark.parametrize(
    ("text", "groups"),
    [
        ('lb = ["www1"],\n', {"lb": ["www1"]}),
        ('lb = ["www1"], {"ssh_port": 1}\n', {"lb": (["www1"], {"ssh_port": 1})}),
        ('_own = ["x"]\nports = [1]\nserver_names = ["shop.example"]\n', {}),
        ('lb = app = ["one"]\n', {"lb": ["one"], "app": ["one"]}),
    ],
)
def test_groups_are_read_and_other_lists_ignored(
    tmp_path: Path, text: str, groups: dict[str, Any]
) -> None:
    file = tmp_path / "site.py"
    file.write_text(text)
    assert groups_of(file, run_file(file)) == groups


def test_settings_exclude_functions_and_private_helpers(tmp_path: Path) -> None:
    file = tmp_path / "site.py"
    file.write_text("import os\ndef port(n):\n    return n\n_base = 80\nhttp_port = port(_base)\n")
    assert settings_of(run_file(file)) == {"http_port": 80} == stray_settings(run_file(file))
    file.write_text("_sudo = True\n_sud = True\n")
    assert settings_of(run_file(file)) == {"_sudo": True, "_sud": True}


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("Site.py", "the group is site, so rename it to site.py"),
        ("site.yaml", "put the settings into site.py"),
        ("site.py", None),
        ("staging.py", None),
    ],
)
def test_misnamed_group_data_file_is_reported(
    tmp_path: Path, name: str, message: str | None
) -> None:
    (tmp_path / name).touch()
    found = misnamed_file(tmp_path, {"site", "lb", "all"})
    assert (message in found) if message and found else found is message


def test_thousands_of_hosts_are_refused(tmp_path: Path) -> None:
    text = 'lb = ["lb"], {}\napp = redis = [(f"app{n}", {}) for n in range(%d)]\n'
    found = refusal(tmp_path, text % 1000)
    assert "site.py has 1,001 hosts" in found and "at most 1,000" in found
    file = tmp_path / "site.py"
    file.write_text(text % 999)
    assert len(groups_of(file, run_file(file))["app"]) == 999
