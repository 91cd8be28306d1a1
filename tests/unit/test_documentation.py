"""Test that what the documentation mentions exists: settings, make targets, links and files."""

import re
import subprocess

import pytest
import yaml
from click.testing import CliRunner

from lab.topology import PROJECT
from session_cluster.command import cli
from session_cluster.commands.manual import sections
from session_cluster.rollout.plan.limits import Limit
from session_cluster.shared.cluster.settings import Settings

SETTINGS = (PROJECT / "docs/settings.md").read_text(encoding="utf-8")
PAGES = sorted(f"docs/{page.name}" for page in PROJECT.glob("docs/*.md"))
MANUAL = ["README.md", ".github/SECURITY.md", *PAGES]
FOR_CONTRIBUTORS = sorted(
    {str(page.relative_to(PROJECT)) for page in PROJECT.glob(".github/**/*.md")} - {*MANUAL}
)
DOCUMENTS = [*MANUAL, *FOR_CONTRIBUTORS, "library/README.md"]
DEFAULTS = "\n".join(file.read_text("utf-8") for file in (PROJECT / "group_data").glob("*.py"))


@pytest.mark.parametrize("setting", list(Settings.model_fields))
def test_setting_is_documented_and_has_default(setting: str) -> None:
    assert f"`{setting} = " in SETTINGS
    assert re.search(rf"^{setting}\b.* = ", DEFAULTS, re.MULTILINE)


@pytest.mark.parametrize("document", [*DOCUMENTS, "CHANGELOG.md"])
def test_make_targets_and_linked_headings_exist(document: str) -> None:
    text = (PROJECT / document).read_text(encoding="utf-8")
    makefile = (PROJECT / "Makefile").read_text(encoding="utf-8")
    for target in re.findall(r"^make ([a-z-]+)|`make ([a-z-]+)`", text, re.MULTILINE):
        assert f"\n{''.join(target)}:" in makefile
    for link, anchor in re.findall(r"\]\((?!http)([^)#]*)#?([^)]*)\)", text):
        page = (PROJECT / document).parent / link if link else PROJECT / document
        assert page.exists(), link
        assert not anchor or anchor in sections(page.read_text("utf-8")), f"{link}#{anchor}"


@pytest.mark.parametrize("document", DOCUMENTS)
def test_mentioned_tests_and_modules_exist(document: str) -> None:
    text = (PROJECT / document).read_text(encoding="utf-8")
    for path in re.findall(r"`((?:tests|roles|templates|setup|lab)/[\w./-]+)`", text):
        assert (PROJECT / path).exists(), path


def text_of(*documents):
    return "\n".join((PROJECT / each).read_text(encoding="utf-8") for each in documents)


def test_each_page_is_in_the_index_for_its_readers():
    assert [page for page in PAGES if f"{page})" not in text_of("README.md")] == []
    names = {page.removeprefix(".github/") for page in FOR_CONTRIBUTORS} - {"CONTRIBUTING.md"}
    assert [name for name in names if f"({name}" not in text_of(".github/CONTRIBUTING.md")] == []


def test_manual_is_short_and_names_no_version_of_the_kit():
    manual = text_of(*MANUAL)
    assert len(manual.split()) <= 27_000
    assert re.findall(r"(?<![\d.])0\.\d+\.\d+\b", manual) == []


def test_manual_mentions_every_command():
    manual = text_of(*MANUAL)
    assert [name for name in cli.commands if not re.search(rf"(`|cluster ){name}\b", manual)] == []


def test_pages_and_sections_that_messages_name_exist():
    pattern = r"(docs|\.github)/[a-z/-]+\.md|session-cluster docs [a-z-]+( [a-z-]+)?"
    search = ["git", "grep", "-hoE", pattern, "--", ":!CHANGELOG.md", ":!tests"]
    named = set(subprocess.check_output(search, cwd=PROJECT, text=True).splitlines())
    commands = {each for each in named if each.startswith("session-cluster ")}
    assert [each for each in named - commands if not (PROJECT / each).exists()] == []
    assert [each for each in commands if CliRunner().invoke(cli, each.split()[1:]).exit_code] == []


def test_pipelines_deploy_only_the_main_branch() -> None:
    page = (PROJECT / "docs/growing.md").read_text(encoding="utf-8")
    recipes = re.findall(r"```yaml\n(.+?)```", page, re.DOTALL)
    github, gitlab = (yaml.load(recipe, yaml.BaseLoader) for recipe in recipes)
    assert github["on"] == {"push": {"branches": ["main"]}}
    assert gitlab["deploy"]["rules"] == [{"if": "$CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH"}]


@pytest.mark.parametrize("limit", Limit)
def test_command_in_a_message_prints_only_the_section_of_its_limit(limit):
    (arguments,) = re.findall("`session-cluster (.+)`", str(limit))
    result = CliRunner().invoke(cli, arguments)
    assert result.exit_code == 0
    heading, *subsections = sections(result.output)
    assert heading == limit.value and bool(subsections) == (limit is Limit.END)


def test_unknown_section_is_refused_with_a_list_of_sections():
    result = CliRunner().invoke(cli, "docs limits nothing")
    assert result.exit_code == 1 and Limit.END_IN_RESTART.value in result.output
