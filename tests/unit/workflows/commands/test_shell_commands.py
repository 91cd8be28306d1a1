"""`exec` and `logs` run on the hosts that are up, and say where they didn't succeed."""

import subprocess
from functools import partial

import pytest

from lab.commands import BIN
from session_cluster.shared.output.quiet_run import STEP_ERROR
from tests.unit.doubles.ssh_server import Shell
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


@pytest.mark.parametrize("line", ["logs {}", "exec {} --limit app -- uptime"])
def test_host_that_is_down_does_not_hide_the_others(site, line):
    ended = run(site, line, app1=ANSWERS)
    assert (ended.returncode, ended.stdout.split()) == (1, ["[app1]", "caf\ufffd"])
    assert f"The command did not run on app2. app2 {site.advice}" in ended.stderr


def test_host_can_be_left_out(site):
    ended = run(site, "logs {} --data without=app2", app1=ANSWERS)
    assert ended.returncode == 0 and "Left out: app2" in ended.stderr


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


def test_reader_may_stop_early(site):
    long = partial(Shell, "line\n" * 100_000)
    ended = run(site, "logs {} | head -n 1", app1=long, app2=long)
    assert (ended.returncode, ended.stdout.split()[1:]) == (141, ["line"])
