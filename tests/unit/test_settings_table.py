"""Test the references of settings and commands, which are generated."""

from pathlib import Path
from shutil import copytree

import pytest

from session_cluster.shared.cluster.settings import Settings
from setup import settings_table
from setup.setting_values import adapter_of, example_of, values_of

SOURCE = """
# Two that belong together, explained
# in two lines. And more.
first = "a"
second: list[str] = []

# Another one.
third = 5  # no explanation of it
"""


def test_comment_applies_to_all_settings_below_it() -> None:
    assert list(settings_table.settings(SOURCE)) == [
        (
            {"first": '"a"', "second": "[]"},
            "Two that belong together, explained in two lines. And more.",
        ),
        ({"third": "5"}, "Another one."),
    ]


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


@pytest.mark.parametrize(
    ("name", "text"), [("settings.md", "app_port = 8080"), ("commands.md", "`check --strict`")]
)
def test_check_fails_until_outdated_page_is_regenerated(
    name, text, tmp_path: Path, monkeypatch, capsys
):
    page = copytree(settings_table.DOCS, tmp_path / "docs") / name
    page.write_text(page.read_text().replace(text, "outdated"))
    monkeypatch.setattr(settings_table, "DOCS", page.parent)
    monkeypatch.setattr("sys.argv", ["settings_table", "--check"])
    assert settings_table.main() == 1
    assert "run `make settings-table`" in capsys.readouterr().out
    monkeypatch.setattr("sys.argv", ["settings_table"])
    assert settings_table.main() == 0
    assert page.read_text() == (settings_table.PROJECT / "docs" / name).read_text()
