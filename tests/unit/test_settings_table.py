"""Test the reference of settings, which is generated."""

from pathlib import Path

import pytest

from session_cluster.shared.cluster.settings import Settings
from setup import settings_table
from setup.setting_values import adapter_of, example_of, values_of


def test_defaults_are_shown_as_they_are_written() -> None:
    source = 'import os\n# Explained.\nfirst = "a"\nsecond: list[str] = []\n'
    assert list(settings_table.defaults(source)) == [("first", '"a"'), ("second", "[]")]


@pytest.mark.parametrize("name", Settings.model_fields)
def test_example_is_valid(name: str) -> None:
    adapter_of(name).validate_python(example_of(name))


@pytest.mark.parametrize(
    ("name", "values"),
    [
        ("session_profile", '"clustered", "sticky" or "local"'),
        ("readiness_port", "1024 to 65535; or None"),
        ("drain_timeout", "a time from 1s to 1h"),
        ("backup_folder", "a path on this machine"),
    ],
)
def test_values_come_from_the_type(name: str, values: str) -> None:
    assert values_of(name) == values


def test_check_fails_until_outdated_page_is_regenerated(tmp_path: Path, monkeypatch, capsys):
    page, current = tmp_path / "settings.md", settings_table.PAGE.read_text()
    page.write_text(current.replace("app_port = 8080", "outdated"))
    monkeypatch.setattr(settings_table, "PAGE", page)
    monkeypatch.setattr("sys.argv", ["settings_table", "--check"])
    assert settings_table.main() == 1
    assert "run `make settings-table`" in capsys.readouterr().out
    monkeypatch.setattr("sys.argv", ["settings_table"])
    assert settings_table.main() == 0
    assert page.read_text() == current
