"""`schedule` says what the crontab has afterwards, and refuses a job that would fail."""

import pytest

from roles.engine.errors import RefusedError
from session_cluster.commands.crontab import backup_line, has_scheduled_backup, inventory_in
from tests.unit.doubles.own_folder import UNREACHED, OwnFolder

slow = pytest.mark.thorough


@pytest.fixture
def site(tmp_path):
    return OwnFolder(tmp_path)


def job_line(site, inventory="production.py"):
    return backup_line(2, 17, str(site.path), str(site.path / inventory), None)


@slow
def test_only_its_own_line_changes(site):
    others = b"# caf\xe9 \x85\r\n0 1 * * * other\n" + f"# {job_line(site)}\n".encode()
    site.table.write_bytes(others + f"{job_line(site)}\n".encode())
    site.run("schedule", "~/site/production.py", "3:05")
    assert site.table.read_bytes().startswith(others + b"5 3 * * * ") and len(site.jobs()) == 4
    (site.path / "production.py").unlink()
    code, output = site.run("schedule", "production.py", "off")
    assert code == 0 and output.endswith("No backup is scheduled now.\n")
    assert site.table.read_bytes() == others


@slow
def test_off_never_denies_a_job_that_stays(site):
    site.write("staging.py", "")
    site.table.write_text(f"{job_line(site)}\n")
    code, output = site.run("schedule", "production", "off")
    assert code == 1 and "did you mean production.py?" in output
    output = site.run("schedule", "staging.py", "off")[1]
    assert "no backup of staging.py" in output and output.endswith(f"{job_line(site)}\n")
    site.crontab.write_text('#!/bin/sh\n[ "$1" != -l ] || cat "$TABLE"\n')
    code, output = site.run("schedule", "production.py", "off")
    assert code == 1 and "didn't keep the change" in output


@slow
@pytest.mark.parametrize(
    ("setting", "message"),
    [
        ("keep_backups = -1", "keep_backups is -1"),
        ('session_profile = "sticky"', "nothing to back up"),
        ('backup_public_key = "~/none.pub"', "has no such file"),
    ],
)
def test_job_that_would_fail_is_refused(site, setting, message):
    site.configure(setting)
    code, output = site.run("schedule", "production.py", "02:17")
    assert code == 1 and message in output and site.jobs() == []


@slow
@pytest.mark.parametrize(
    "setting", ['sudo_password_from = "NEEDED"', 'import os\nrelease_label = os.environ["NEEDED"]']
)
def test_variable_that_cron_lacks_is_named(site, setting):
    site.configure(setting)
    warning = site.run("schedule", "production.py", "02:17", NEEDED="x")[1].splitlines()[0]
    assert warning.startswith("Warning") and "NEEDED" in warning
    site.table.write_text('NEEDED = "x"\n')
    assert "Warning" not in site.run("schedule", "production.py", "02:17", NEEDED="x")[1]


@slow
def test_job_ignores_own_python_files(site):
    for name in ("secrets", "json", "click", "roles", "brotli"):
        site.write(f"{name}.py", "raise SystemExit('shadowed')")
    assert UNREACHED in site.run_job(job_line(site))


@slow
def test_failed_first_backup_fails_the_command_and_is_tried_again(site):
    for _ in range(2):
        code, output = site.run("schedule", "production.py", "02:17")
        assert code == 1 and "The first backup has failed" in output and UNREACHED in output
        assert site.jobs() == [job_line(site)]


def test_status_learns_of_this_inventorys_job_only(site, monkeypatch):
    for name in ("PATH", "TABLE"):
        monkeypatch.setenv(name, site.environment[name])
    monkeypatch.chdir(site.path)
    site.table.write_text(f"{job_line(site)}\n")
    assert has_scheduled_backup("production.py") and not has_scheduled_backup("staging.py")
    monkeypatch.setenv("PATH", str(site.path))
    assert not has_scheduled_backup("production.py")


def test_job_finds_age_where_homebrew_installs_it():
    line = backup_line(2, 17, "/site", "/site/a.py", "/opt/homebrew/bin/age")
    assert '&& PATH="$PATH":/opt/homebrew/bin ' in line and inventory_in(line) == "/site/a.py"


@pytest.mark.parametrize("folder", ["/a\nb", "/" + "a" * 1000])
def test_path_that_cron_cannot_hold_is_refused(folder):
    with pytest.raises(RefusedError, match="cron needs one line"):
        backup_line(2, 17, folder, "/a.py", None)
