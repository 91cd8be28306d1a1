"""`exec` and `logs` run on the hosts that are up, and say where they didn't succeed."""

import shlex
import subprocess
from functools import partial

import pytest

from lab.commands import BIN
from session_cluster.commands.logs.times import shown_time
from session_cluster.shared.output.quiet_run import STEP_ERROR
from tests.unit.doubles.journal_host import JournalHost
from tests.unit.doubles.ssh_server import LIMIT, Shell
from tests.unit.doubles.ssh_site import HOSTS, Site

pytestmark = pytest.mark.thorough

ANSWERS = partial(Shell, "caf\udce9\n")


@pytest.fixture
def site(tmp_path):
    return Site(tmp_path)


def run(site, line, **shells):
    """Run a shell line, in which {} is the inventory."""
    with site.groups(**shells) as groups:
        text = "".join(f"{group} = {[*hosts.items()]!r}\n" for group, hosts in groups.items())
        (site.folder / "production.py").write_text(text)
        command = f"{BIN}/session-cluster {line.format('production.py')}"
        ended = subprocess.run(
            ["bash", "-o", "pipefail", "-c", command],
            cwd=site.folder,
            stdin=subprocess.DEVNULL,
            start_new_session=True,
            capture_output=True,
            text=True,
            timeout=60,
        )
    assert "Traceback" not in ended.stderr, ended.stderr
    return ended


def journal(site, name, *messages, script="", **options):
    """Return a host whose journal has these messages, each a Unix time and a text."""
    lines = (f"{time}.000000 java[7]: {text}" for time, text in messages)
    text = script or shlex.join(["printf", "%s\\n", *lines])
    host = JournalHost(site.folder / name, text, **options)
    return lambda: host


def test_host_that_is_down_does_not_hide_the_others(site):
    ended = run(site, "exec {} --limit app -- uptime", app1=ANSWERS)
    assert (ended.returncode, ended.stdout.split()) == (1, ["[app1]", "caf\ufffd"])
    assert f"The command did not run on app2. app2 {site.advice}" in ended.stderr


def test_host_that_is_down_does_not_hide_the_other_logs(site):
    ended = run(site, "logs {}", app1=journal(site, "app1", (100, "up")))
    assert ended.returncode == 1 and ended.stdout.endswith(" java[7]: up\n")
    assert f"The log of app2 is missing. app2 {site.advice}" in ended.stderr


def test_host_can_be_left_out(site):
    app1 = journal(site, "app1", (100, "up"))
    ended = run(site, "logs {} --data without=app2 --grep down", app1=app1)
    assert (ended.returncode, ended.stdout) == (0, "") and "Left out: app2" in ended.stderr
    assert "No line matches the pattern." in ended.stderr


def test_logs_are_filtered_merged_and_escaped_also_without_python(site):
    pattern = "'\"$(touch ran)`touch ran`|^found"
    app1 = journal(site, "app1", (101, "found 1"), (102, "other"), (104, "found \x1b[2J\udce9"))
    app2 = journal(site, "app2", (103, "found 3"), (105, "other"), has_python=False)
    ended = run(site, f"logs {{}} --since @1 --grep {shlex.quote(pattern)}", app1=app1, app2=app2)
    assert ended.returncode == 0 and not list(site.folder.rglob("ran"))
    assert ended.stdout.splitlines() == [
        f"[app1] {shown_time(101)} java[7]: found 1",
        f"[app2] {shown_time(103)} java[7]: found 3",
        f"[app1] {shown_time(104)} java[7]: found \\x1b[2J\\udce9",
    ]


def test_unreadable_log_is_named_with_the_cause(site):
    script = "echo No journal files >&2; exit 1"
    app1, app2 = (
        journal(site, name, script=script, has_python=name == "app1") for name in ("app1", "app2")
    )
    ended = run(site, "logs {}", app1=app1, app2=app2)
    assert ended.returncode == 1 and "No lines in the logs that could be read." in ended.stderr
    for name in ("app1", "app2"):
        assert f"{name}: `journalctl` failed: No journal files" in ended.stderr


def test_invalid_setting_is_named_but_stops_no_command(site):
    ended = run(site, "exec {} --data keep_releases=0 --limit lb -- ls deploy.py", lb1=ANSWERS)
    assert ended.returncode == 0 and "keep_releases is 0" in ended.stderr


def test_failures_are_named_with_their_cause(site):
    shells = dict.fromkeys(HOSTS, ANSWERS) | {
        "app1": partial(Shell, "", 3),
        "app2": partial(Shell, "sudo: a password is required\n", 1),
    }
    ended = run(site, "exec {} -- false", **shells)
    assert ended.returncode == 1 and ended.stderr.strip().endswith(
        "The command failed on app1 (exit code 3), app2 (sudo asks for a password: set "
        "sudo_password_from)."
    )
    assert not STEP_ERROR.search(ended.stderr)


def test_reader_may_stop_early_and_leaves_no_search_running(site):
    hosts = {
        "app1": journal(site, "app1", script="yes '100.000000 java[7]: line' | head -n 100000"),
        # This search has nothing to print, so it never notices a closed pipe.
        "app2": journal(site, "app2", script="true"),
    }
    ended = run(site, "logs {} --since @1 --follow | head -n 1", **hosts)
    assert (ended.returncode, ended.stdout.split()[2:]) == (141, ["java[7]:", "line"])
    for host in hosts.values():
        (process,) = host().processes
        assert process.wait(LIMIT) != 0
