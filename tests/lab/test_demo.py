"""A reader follows the README: `make demo` on bare hosts, then its daily routine.

Afterwards the site has visitors, a release doesn't start, and a JVM is killed.
"""

import re
import shlex
from uuid import uuid4

import pytest

from lab.commands import BIN, lab_environment, run_process
from session_cluster.verify.access_log import parse_log
from tests.lab import releases
from tests.lab.guides import blocks, missing_lines, session
from tests.lab.host_faults import wait_until_ready
from tests.lab.only_apt import only_apt_downloads
from tests.lab.polling import polling
from tests.lab.reports import report_in
from tests.lab.rig import ACTIVE_UNIT, VISITORS, Rig, wait_until
from tests.lab.totals import assert_nothing_lost

pytestmark = pytest.mark.thorough

ROUTINE = blocks("../README#Deploy, swap and verify")


@pytest.fixture(scope="module")
def rig():
    # The second app server already has Java, whose installation takes long.
    with Rig.of("story-demo", "bookworm", bare=1).running() as rig:
        yield rig


def output_of(rig, command):
    program, *arguments = shlex.split(command)
    path = program if program == "make" else str(BIN / program)
    ended = run_process([path, *arguments], lab_environment(rig.topology))
    output = ended.stdout + ended.stderr
    print(f"$ {command}\n{output}")
    assert ended.returncode == 0
    return output


def wrong_lines_of_diffs(rig, profile):
    """Each diff begins with `# HOST:FILE`, and leads from `sticky` to `clustered`."""
    other_profile = "+" if profile == "sticky" else "-"
    diffs = [text.splitlines() for language, text in ROUTINE if language == "diff"]
    assert diffs
    for title, *lines in diffs:
        host, file = title.removeprefix("# ").split(":")
        content = rig.run(host, f"cat {file}")
        for line in lines:
            if bool(missing_lines([line[1:]], content)) != line.startswith(other_profile):
                yield f"in {profile}: {line}"


def servers_of_a_request(rig, target):
    request = uuid4().hex
    with rig.client() as client:
        client.get(rig.page, headers={"X-Request-ID": request})
    log = rig.run("lb1", f"grep -F {request} {target.paths.access_log}")
    return parse_log(log.splitlines(), target.cluster)[0].servers


def test_dry_run_leaves_bare_hosts_as_they_are(rig):
    before = rig.files()
    rig.deploy_well(flags=["--dry"])
    assert rig.files() == before


def test_demo_works_on_hosts_that_can_only_download_packages(rig):
    with polling(rig.url) as pages, only_apt_downloads(rig):
        assert "the visitor still has the same picture" in output_of(rig, "make demo")
    # Its package would have started nginx with this page.
    welcome = rig.run("lb1", "cat /var/www/html/index.nginx-debian.html")
    assert pages and welcome not in pages
    # Its package would have started Redis before it was configured, open to all users of the host.
    log = rig.run("redis1", "cat /var/log/redis/redis-server.log")
    assert log.count("Redis is starting") == 1


def test_systemd_rates_the_exposure_of_the_app_2_or_better(rig):
    rig.run("app1", f"systemd-analyze security --no-pager --threshold=20 {ACTIVE_UNIT}")


def test_daily_routine_prints_what_the_readme_shows(rig):
    steps = [step for language, text in ROUTINE if language == "console" for step in session(text)]
    wrong, profiles = [], []
    for command, shown in steps:
        wrong += missing_lines(shown, output_of(rig, command))
        if swap := re.search(r"session_profile=(\w+)", command):
            profiles.append(swap[1])
            wrong += wrong_lines_of_diffs(rig, swap[1])
    assert wrong == [] and profiles == ["sticky", "clustered"]


def test_visitors_never_meet_a_release_that_does_not_start(rig, traffic, tmp_path):
    before, started = rig.releases(), rig.started()
    with traffic:
        outcome = rig.deploy(releases.that_does_not_start(tmp_path / "bad.jar"))
    assert outcome.exit_code == 1
    checks = report_in(outcome.output)["health_checks"]
    assert {check["check"] for check in checks if not check["passed"]} == {"start"}
    assert_nothing_lost(traffic.totals)
    assert (rig.releases(), rig.started()) == (before, started)
    assert rig.deploy_well().changed == {}


def test_killed_jvm_fails_only_its_requests_in_progress(rig, target, traffic):
    started = rig.started()
    with traffic:
        rig.run("app1", f"systemctl kill --signal=KILL {ACTIVE_UNIT}")
        wait_until_ready(rig, "app1")
        # nginx avoids a failed server for a while.
        wait_until(lambda: servers_of_a_request(rig, target) == ("app1",))
    assert rig.started()["app1"] != started["app1"]
    totals = traffic.totals
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
    # They may have taken effect, so nginx doesn't retry them. Each visitor has at most one.
    assert {entry.server for entry in totals.bad} <= {"app1"}, str(totals)
    assert len(totals.bad) <= VISITORS, str(totals)
