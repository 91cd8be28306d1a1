"""The folders that an app may write to: the setting, the unit, and their creation."""

import os
import subprocess

import pytest
from pydantic import ValidationError

from roles.app.files import render_unit
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.shell_scripts import text_of_script

REFUSED = {
    "belongs to the system": "/ /etc /etc/ /usr/local/x /var /var/lib /var/lib/dpkg/x /run/x "
    "/var/lib/session-cluster/x /opt /opt/shop /opt/shop/releases/x /opt/shop/current",
    "is hidden": "/home /home/ubuntu /root /tmp/x /var/tmp",
    "is not an absolute path": "uploads ~/x /srv/../etc //etc /srv/%i /srv/a;b /srv/*",
}


@pytest.mark.parametrize("reason", REFUSED)
def test_unsuitable_folder_is_refused(reason):
    for folder in REFUSED[reason].split():
        with pytest.raises(ValidationError, match=reason):
            app_settings(app_name="shop", app_folders=[folder])


def test_folders_only_add_lines_to_the_unit():
    folders = ["/srv/uploads", "/uploads", "/opt/shop/files", "/var/log/old-shop", "/data/사진"]
    usual, opened = (
        render_unit(app_settings(app_name="shop", app_folders=each), "java", "r", "a.jar")
        for each in ([], [f"{folder}/" for folder in folders])
    )
    assert usual.endswith("AF_UNIX\n") and "StartLimitIntervalSec=0\n\n[Service]" in usual
    assert set(opened.splitlines()) ^ set(usual.splitlines()) == {
        key + folder for key in ("RequiresMountsFor=", "ReadWritePaths=-") for folder in folders
    }


def test_folder_in_a_home_is_mounted_into_an_empty_one():
    settings = app_settings(app_name="shop", app_folders=["/home/shop/logs"])
    unit = render_unit(settings, "java", "r", "a.jar")
    assert unit.endswith("ProtectHome=tmpfs\n# Mounts: -/home/shop/logs\n")


@pytest.fixture
def script(tmp_path):
    """Run the script with fake commands for root's part; a file `closed` denies access."""
    fakes = {
        "chown": f'echo "$* $PWD" >>{tmp_path}/owned',
        "setpriv": f"[ ! -e {tmp_path}/closed ]",
    }
    fakes["setpriv"] += ' && shift 3 && exec "$@"'
    for name, text in fakes.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{text}\n")
        (tmp_path / name).chmod(0o755)

    def run(folder, creates="yes", name="app_folders"):
        variables = {
            "app_name": "shop",
            "user": "shop",
            "group": "shop",
            "folders": str(folder),
            "creates": creates,
            "shares": creates,
        }
        text = text_of_script(name, variables | hold_lock(tmp_path / "state"))
        environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        return subprocess.run(["sh", "-c", text], env=environment, capture_output=True, text=True)

    return run


def test_missing_folder_is_created_for_the_app_but_not_by_a_look(script, tmp_path):
    folder = tmp_path / "srv/uploads"
    assert script(folder, creates="").returncode == 1 and not folder.parent.exists()
    assert script(folder).returncode == script(folder, creates="").returncode == 0
    assert (tmp_path / "owned").read_text() == f"shop:shop . {folder}\n"
    assert folder.stat().st_mode & 0o777 == 0o750


def test_existing_folder_keeps_its_owner(script, tmp_path):
    (tmp_path / "closed").touch()
    result = script(tmp_path)
    assert result.returncode == 1 and f"sudo chown -R shop: {tmp_path}" in result.stdout
    assert not (tmp_path / "owned").exists()


@pytest.mark.parametrize("name", ["app_folders", "share_folders"])
@pytest.mark.parametrize("folder", ["link/new", "link/new/deeper", "dangling", "dangling/deeper"])
def test_nothing_is_created_behind_a_link(script, tmp_path, name, folder):
    (tmp_path / "link").symlink_to(tmp_path)
    (tmp_path / "dangling").symlink_to(tmp_path / "new")
    assert "has a symlink in its path" in script(tmp_path / folder, name=name).stdout
    assert not (tmp_path / "new").exists() and not (tmp_path / "owned").exists()
