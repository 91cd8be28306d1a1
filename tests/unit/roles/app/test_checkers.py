"""The app's rendered files, checked by systemd."""

import shutil
import subprocess
from pathlib import Path

import pytest

from roles.agent.slots.environment_file import quoted
from roles.app.artifact import JAR
from roles.app.files import render_unit
from roles.profile import Profile
from tests.unit.doubles.environments import app_settings

# Parses NAME=VALUE like an EnvironmentFile, but also expands $.
ENVIRONMENT_READER = (
    "/usr/lib/systemd/user-environment-generators/30-systemd-environment-d-generator"
)
PROFILES: list[Profile] = ["clustered", "sticky", "local"]


def run(*command: str, **environment: str) -> subprocess.CompletedProcess[str]:
    path = "/usr/sbin:/usr/bin:/sbin:/bin"
    return subprocess.run(
        command, env={"PATH": path, **environment}, capture_output=True, text=True, timeout=20
    )


def verify_unit(folder: Path, unit: str) -> subprocess.CompletedProcess[str]:
    java = folder / "java"
    java.symlink_to(shutil.which("true") or "")
    path = folder / "image-studio.service"
    path.write_text(unit.replace("/usr/bin/java", str(java)))
    return run("systemd-analyze", "verify", "--recursive-errors=no", "--man=no", str(path))


@pytest.mark.parametrize("profile", PROFILES)
def test_systemd_accepts_unit_without_warnings(tmp_path: Path, profile: Profile) -> None:
    configured = app_settings(session_profile=profile)
    result = verify_unit(tmp_path, render_unit(configured, "/usr/bin/java", "r1", JAR))
    assert (result.returncode, result.stdout, result.stderr) == (0, "", "")


# In tenths, as systemd-analyze expects it: from 0 (fully sandboxed) to 100.
HIGHEST_EXPOSURE = "20"


def rate_exposure(folder: Path, unit: str) -> subprocess.CompletedProcess[str]:
    path = folder / "image-studio.service"
    path.write_text(unit)
    limit = f"--threshold={HIGHEST_EXPOSURE}"
    return run("systemd-analyze", "security", "--offline=true", "--no-pager", limit, str(path))


def test_systemd_rates_exposure_of_unit_as_low(tmp_path: Path) -> None:
    unit = render_unit(app_settings(), "/usr/bin/java", "r1", JAR)
    rated = rate_exposure(tmp_path, unit)
    assert rated.returncode == 0, rated.stdout
    weakened = rate_exposure(tmp_path, unit.replace("SystemCallFilter=@system-service\n", ""))
    assert weakened.returncode == 1, weakened.stdout


@pytest.mark.parametrize(
    ("valid", "broken"),
    [("SuccessExitStatus", "SuccessExit"), ("Type=exec", "Type=java"), ("=/var/lib", "=var")],
)
def test_systemd_reports_broken_unit(tmp_path: Path, valid: str, broken: str) -> None:
    unit = render_unit(app_settings(), "/usr/bin/java", "r1", JAR).replace(valid, broken)
    result = verify_unit(tmp_path, unit)
    assert "image-studio.service" in result.stderr


@pytest.mark.parametrize(
    "value",
    [
        "prod",
        r"-Da='b c' -De=\d+\\ -Df=\$x",
        'a "quoted" word, `one` in backticks',
        " # no comment; no end ",
        "100 %h $HOME ${HOME} $$ 그림",
    ],
)
def test_systemd_reads_environment_values_unchanged(tmp_path: Path, value: str) -> None:
    (tmp_path / "environment.d").mkdir()
    in_quotes = quoted(value.replace("$", "$$"))
    (tmp_path / "environment.d" / "app.conf").write_text(f"VALUE={in_quotes}\n")
    read = run(ENVIRONMENT_READER, XDG_CONFIG_HOME=str(tmp_path), HOME=str(tmp_path))
    assert read.returncode == 0 and read.stderr == ""
    (line,) = [line for line in read.stdout.splitlines() if line.startswith("VALUE=")]
    assert run("sh", "-c", f'{line}; printf %s "$VALUE"').stdout == value
