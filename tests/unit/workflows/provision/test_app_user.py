"""An app with app_user: its settings, its unit, what a server must have, and the plan."""

import os
import subprocess

import pytest

from roles.app.facts import AppFacts
from roles.app.files import SANDBOX, render_unit
from roles.engine.errors import RefusedError
from session_cluster.commands.deploy.app_user import announced_app_user, app_user_error
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import defaults
from tests.unit.doubles.shell_scripts import text_of_script

UBUNTU = {"app_name": "shop", "app_user": "ubuntu", "app_working_directory": "/home/ubuntu"}


def unit_lines(**data):
    return render_unit(build_settings(defaults(**data)), "java", "r", "a.jar").splitlines()


def test_slot_runs_as_that_user_without_a_sandbox():
    lines = unit_lines(**UBUNTU, app_folders=["/home/ubuntu/a", "/srv/b"])
    expected = {"User=ubuntu", "SupplementaryGroups=shop", "WorkingDirectory=/home/ubuntu"}
    assert {*expected, "UMask=0022"} <= set(lines) and set(lines).isdisjoint(SANDBOX)
    # systemd would give the folders of the app's own user to this one.
    unwanted = ("Group=", "StateDirectory", "LogsDirectory", "ProtectHome", "ReadWrite", "# Mounts")
    assert not any(line.startswith(unwanted) for line in lines)
    assert {"Group=www", "UMask=0002"} <= set(unit_lines(app_user="a:www", app_umask="0002"))


def test_umask_changes_nothing_else_for_the_apps_own_user():
    assert set(unit_lines(app_umask="0022")) ^ set(unit_lines()) == {"UMask=0022", "UMask=0077"}


@pytest.mark.parametrize(
    ("data", "error"),
    [
        ({"app_user": ""}, "app_working_directory needs app_user"),
        ({"app_user": "shop:www"}, "app_user and app_name are both"),
        ({"adopt_folders": {"/srv/a": ""}}, "remove adopt_folders"),
        ({"app_working_directory": "//tmp/a"}, "gets a /tmp of its own"),
        ({"app_working_directory": "/srv/../tmp"}, "has .. in it"),
        # `retire` deletes these.
        ({"app_working_directory": "/opt/shop/releases/a"}, "belongs to the kit"),
    ],
)
def test_unsuitable_settings_are_refused(data, error):
    with pytest.raises(RefusedError, match=error):
        build_settings(defaults(**UBUNTU | data))


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can become another user")
@pytest.mark.parametrize(
    ("given", "lacks"),
    [
        ({"java_command": "/bin/sh"}, ""),
        ({"user": "no-such-user"}, "lacks user\n"),
        ({"group": "no-such-group"}, "lacks group\n"),
        ({"directory": "/no such folder"}, "lacks directory\n"),
        ({"directory": "/proc/1/fd"}, "lacks directory\n"),
        ({"java_command": "/etc/passwd"}, "lacks java\n"),
    ],
)
def test_script_looks_with_the_users_permissions(given, lacks):
    variables = {"user": "nobody", "group": "", "directory": "/", "java_command": "", **given}
    text = text_of_script("app_user", variables)
    assert subprocess.check_output(["sh", "-c", text], text=True) == lacks


def test_server_without_the_user_is_refused(monkeypatch):
    hosts = AnsweringHosts(monkeypatch)
    hosts.answers["app_user"] = ["lacks user"]
    run = hosts.run(**UBUNTU)
    assert "the user ubuntu, whom this host lacks" in app_user_error((run, run.cluster.app[0]))
    assert app_user_error((run, run.cluster.lb[0])) is None


@pytest.mark.parametrize(
    ("running", "app_user", "expected"),
    [
        ("", "", []),
        ("", "ubuntu", ["/tmp"]),
        ("ubuntu", "ubuntu:www", []),
        ("ubuntu", "", ["user changes"]),
        ("root", "root", ["runs as root (app_user)"]),
    ],
)
def test_plan_names_new_surroundings_and_root(monkeypatch, running, app_user, expected):
    hosts = AnsweringHosts(monkeypatch)
    run = hosts.run(app_user=app_user)
    monkeypatch.setattr(run, "facts", lambda server: AppFacts(running_user=running))
    sentences = list(announced_app_user(run))
    assert len(sentences) == len(expected) and all(map(str.__contains__, sentences, expected))
