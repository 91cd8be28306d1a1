"""The report says what has changed, and repeats the plan and the warnings that the run printed."""

import json
import logging
import subprocess
from dataclasses import replace
from datetime import UTC, datetime
from time import time
from unittest.mock import Mock

import click
import pytest
from markupsafe import Markup
from pyinfra import logger
from pyinfra.api.state import StateStage

from roles.agent.queries.open_requests import OpenRequests
from roles.agent.queries.read_log import LoggedGroup, LogPart
from roles.engine.errors import UnreadableError
from roles.engine.member import Member
from roles.engine.steps.interruption import INTERRUPTED
from roles.engine.steps.run import PLAN, Outcome
from roles.profile import Profile
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.progress import Progress
from session_cluster.shared.output.phases import Phases
from session_cluster.shared.output.plan import Topic, plan_lines
from session_cluster.shared.output.quiet_run import QuietRun
from session_cluster.shared.output.transcribing import Transcriber
from session_cluster.shared.reports.changes import changes
from session_cluster.shared.reports.chart import revision_labels
from session_cluster.shared.reports.folder import store_report
from session_cluster.shared.reports.steps import write_report
from session_cluster.shared.reports.transcript import PlanLine, transcript_of
from session_cluster.shared.run.record import Serving
from tests.browser.accessible import assert_accessible
from tests.browser.chromium import chromium
from tests.unit.doubles.examples import host_facts
from tests.unit.doubles.held_lock import HELD
from tests.unit.doubles.replies import printed

NAME = "shop-20270108T165500Z-deploy"
HOSTILE = "<script>alert(1)</script>"


def server(revision, profile):
    release = revision.partition(".")[0]
    slot = ["state active", f"release {release}", f"revision {revision}", f"profile {profile}"]
    return [
        *(f"release {release}", f"revision {revision}", f"profile {profile}"),
        *("versions r1 1.0", "versions r2 2.0", "blue_port 8080"),
        *(f"blue_{each}" for each in slot),
    ]


@pytest.fixture
def run(hosts, tmp_path, caplog, monkeypatch):
    """A deploy to a `sticky` site, with the log filters of the command."""
    run = hosts.run(report_folder=str(tmp_path), watch_seconds=0)
    hosts.all_facts["app1"] = hosts.all_facts["app2"] = server("r1.a", "sticky")
    hosts.answers["open_requests"] = printed(OpenRequests([], 0, 9999))
    hosts.answers["read_log"] = printed(LogPart([], "1 1", int(time())))
    for member in run.members:
        run.facts(member)
    caplog.set_level(logging.INFO, "pyinfra")
    state = run.inventory.state
    monkeypatch.setattr(state, "current_stage", StateStage.Prepare)
    filters = [Transcriber(state), QuietRun(state, "deploy")]
    monkeypatch.setattr(logging.getLogger("pyinfra"), "filters", filters)
    return run


def written(run, folder, failure=None, changed=True):
    """Write the report; return its JSON and the text of its page."""
    lock = replace(HELD, since=datetime.fromtimestamp(time() - 30, UTC).isoformat())
    write_report(run, Outcome(lock, failure, changed))
    (page,) = folder.glob("*.html")
    assert "<script" not in page.read_text()
    return json.loads(page.with_suffix(".json").read_text()), Markup(page.read_text()).striptags()


def print_plan(*sections):
    for line in plan_lines(sections):
        logger.info(f"    {line}", extra={PLAN: True})


@pytest.fixture
def swapped(run, hosts):
    """The run after a swap to `clustered`, with 9 requests before the cutover and 4 after it."""
    print_plan((Topic.SESSIONS, ["9 will move.", HOSTILE]), (Topic.WARNING, ["No backup."]))
    phases = Phases()
    phases.announce("Start: app1 (green)", "")
    phases.announce("Cut over", "")
    Progress(run).warn("app1", [f"green: {HOSTILE}"])
    Progress(run).serves(
        "192.0.2.11:18080", Slot("app1", "green", revision="r1.b", profile=Profile.CLUSTERED)
    )
    groups = [
        LoggedGroup(time() - 9, "192.0.2.11:8080", 200, "-", "GET", "/", "-", 9),
        LoggedGroup(time(), "192.0.2.11:18080", 200, "-", "GET", "/", "-", 4),
    ]
    hosts.answers["read_log"] = printed(LogPart(groups, "1 1", int(time())))
    hosts.all_facts["app1"] = hosts.all_facts["app2"] = server("r1.b", "clustered")
    return run


def test_report_of_a_swap_tells_its_story(swapped, tmp_path):
    report, page = written(swapped, tmp_path)
    assert "The session profile changed from sticky to clustered on app1, app2." in page
    assert "1.0 (r1), sticky 9 served, 0 failed 1.0 (r1), clustered 4 served" in page
    assert sum(report["timeline"]["releases"]["r1"]["served"]) == 13
    assert f"Sessions 9 will move. {HOSTILE} Warning No backup." in page
    assert f"Warnings No backup. [app1] green: {HOSTILE} Skipped" in page
    assert "Watch: watch_seconds is 0." in page and "✓ Start: app1 (green)" in page


@pytest.mark.thorough
def test_page_is_accessible_and_fits_a_phone(swapped, tmp_path):
    logger.error("x" * 300)
    written(swapped, tmp_path, failure="app1: start")
    with chromium() as browser:
        page = browser.new_page(viewport={"width": 360, "height": 800})
        page.goto(next(tmp_path.glob("*.html")).as_uri())
        assert_accessible(page)


def test_failed_run_has_its_error_once_and_not_as_a_warning(run, tmp_path):
    logger.error(click.style(f"The app did not start.\n    {HOSTILE}", "red"))
    logger.error("Error: executed 0 commands")
    logging.getLogger("pyinfra").filters[1].flush()
    report, page = written(run, tmp_path, failure="app1: start")
    assert (report["errors"], report["warnings"]) == (
        [f"The app did not start.\n    {HOSTILE}"],
        [],
    )
    assert "Failed: " in page and "Why it failed The app did not start." in page
    assert "As before the run, 1.0 (r1) with the profile sticky is active on app1, app2." in page


def test_interrupted_step_has_not_passed(run, tmp_path):
    run.record.begin_phase("Start")
    run.record.begin_phase("Cut over")
    report, page = written(run, tmp_path, failure=INTERRUPTED)
    assert [each["passed"] for each in report["steps"]] == [True, None]
    assert "Interrupted: " in page and "Why it failed" not in page


def test_run_with_nothing_to_do_asks_neither_hosts_nor_git(run, hosts, tmp_path):
    run.commit = Mock()
    hosts.given.clear()
    report, page = written(run, tmp_path, changed=False)
    assert "Nothing to do: " in page and report["skipped_checks"] == []
    assert not hosts.given and not run.commit.called


def test_skipped_checks_have_their_reasons(run, tmp_path):
    run.record.note_skipped_check("app1", "rehearsal", "Redis has no live sessions.")
    run.record.returning.gaps = dict.fromkeys("ab", "the journey has no session")
    assert (
        "Skipped checks Rehearsal on app1: Redis has no live sessions. "
        "Returning visitor: the journey has no session. Requests"
    ) in written(run, tmp_path)[1]


def test_plan_without_topics_and_a_later_plan_stay_apart(run):
    logger.info("    app1: installs 3 updates.", extra={PLAN: True})
    run.inventory.state.current_stage = StateStage.Execute
    print_plan((Topic.TO_DO, ["Back up."]))
    transcript = transcript_of(run.inventory.state)
    assert transcript.plan == [PlanLine("", "app1: installs 3 updates.")]
    assert transcript.new_plan == [PlanLine("To do", "Back up.")]


@pytest.mark.parametrize(
    ("before", "after", "change"),
    [
        ("r1.a", "r2.a", "The release changed from 1.0 (r1) to 2.0 (r2)"),
        ("r1.a", "r1.b", "The settings of 1.0 (r1) changed"),
        ("", "r1.a", "The first release, 1.0 (r1) with the profile sticky, is active"),
        ("", "", "No release is active"),
        ("r1.a", None, "The active release after the run is unknown"),
        (
            None,
            "r1.a",
            "The earlier release is unknown. Now 1.0 (r1) with the profile sticky is active",
        ),
    ],
)
def test_change_comes_from_the_facts(before, after, change):
    member = Member("app1", "192.0.2.11")

    def reading(revision):
        facts = host_facts(server(revision, "sticky") if revision else [])
        return {member: UnreadableError() if revision is None else facts}

    assert changes([member], reading(before), reading(after)) == [f"{change} on app1."]


def test_chart_tells_apart_revisions_that_differ_only_in_their_settings():
    servings = [Serving(0, "", "r1", each, Profile.STICKY) for each in ("r1.a", "r1.b", "r1.b")]
    labels = revision_labels(servings, {})
    assert list(labels.values()) == ["r1, sticky, settings a", "r1, sticky, settings b"]


def test_text_that_is_no_unicode_fails_no_run(tmp_path):
    assert store_report(tmp_path, NAME, "caf\udce9", "").read_text() == "caf?"


def untracked(project):
    subprocess.run(["git", "init", "-q", project], check=True)
    command = ["git", "-C", project, "ls-files", "--others", "--exclude-standard"]
    return subprocess.check_output(command, text=True).split()


def test_git_ignores_old_and_new_reports_but_no_file_of_the_operator(tmp_path):
    (folder := tmp_path / "reports").mkdir()
    (folder / f"{NAME}.html").touch()
    store_report(folder, NAME, "", "")
    (folder / "notes.html").touch()
    assert untracked(tmp_path) == ["reports/notes.html"]


@pytest.mark.parametrize("own", [".gitignore", "inventory.py"])
def test_folder_with_files_of_the_operator_gets_only_the_report(tmp_path, own):
    (tmp_path / own).write_text("mine")
    store_report(tmp_path, NAME, "", "")
    found = {each.name: each.read_text() for each in tmp_path.iterdir()}
    assert found == {own: "mine", f"{NAME}.html": "", f"{NAME}.json": ""}
