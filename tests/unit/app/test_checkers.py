"""Rendered files, checked by the programs that read them: nginx and systemd."""

import shutil
import subprocess
from pathlib import Path

import pytest

from roles.app.artifact import JAR
from roles.app.files import render_unit
from roles.app.settings import Profile
from roles.templates import environment_value
from session_cluster.check.nginx import write_configuration
from tests.unit.doubles.examples import cluster, nginx, site_text, upstream_text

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


def run_nginx_test(folder: Path, upstream: str, site: str) -> subprocess.CompletedProcess[str]:
    configuration = write_configuration(folder, upstream, site)
    return run("nginx", "-t", "-e", "stderr", "-p", str(folder), "-c", str(configuration))


@pytest.mark.parametrize("in_rotation", [(), ("app2",), ("app1", "app2")])
@pytest.mark.parametrize("profile", PROFILES)
def test_nginx_accepts_rendered_files(
    tmp_path: Path, profile: Profile, in_rotation: tuple[str, ...]
) -> None:
    configured = cluster(session_profile=profile, allow_session_loss=True, http_port=18080)
    upstream = upstream_text(
        configured,
        "ip_hash" if profile == "sticky" else "round_robin",
        {"app1", "app2"} - {*in_rotation},
    )
    result = run_nginx_test(
        tmp_path,
        upstream,
        site_text(configured, nginx(), maintenance=False, actuators=["/shop/actuator"]),
    )
    assert result.returncode == 0, result.stderr
    assert "[warn]" not in result.stderr and "test is successful" in result.stderr


@pytest.mark.parametrize("features", [{}, {"buffers_answers": False}, {"ipv6": False}])
def test_nginx_accepts_site_for_hosts_without_some_features(
    tmp_path: Path, features: dict[str, bool]
) -> None:
    configured = cluster(http_port=18080, virtual_ip="192.0.2.9")
    site = site_text(configured, nginx(**features), maintenance=False, actuators=["/shop/actuator"])
    result = run_nginx_test(tmp_path, upstream_text(configured, "round_robin"), site)
    assert result.returncode == 0, result.stderr
    assert "[warn]" not in result.stderr and "test is successful" in result.stderr


def test_nginx_accepts_longest_app_name(tmp_path: Path) -> None:
    configured = cluster(app_name="a" * 31, http_port=18080, trusted_proxies=["192.0.2.0/24"])
    site = site_text(configured, nginx(), maintenance=False, actuators=[])
    result = run_nginx_test(tmp_path, upstream_text(configured, "round_robin"), site)
    assert result.returncode == 0, result.stderr


@pytest.mark.parametrize("bypass", [[], ["192.0.2.0/24", "192.0.2.7", "2001:db8::/32", "::1"]])
def test_nginx_accepts_site_in_maintenance(tmp_path: Path, bypass: list[str]) -> None:
    configured = cluster(http_port=18080, maintenance_bypass=bypass)
    upstream = upstream_text(configured, "round_robin")
    result = run_nginx_test(
        tmp_path, upstream, site_text(configured, nginx(), maintenance=True, actuators=[])
    )
    assert result.returncode == 0, result.stderr
    assert "[warn]" not in result.stderr and "test is successful" in result.stderr


def test_nginx_rejects_invalid_network_in_maintenance_bypass(tmp_path: Path) -> None:
    configured = cluster(http_port=18080, maintenance_bypass=["192.0.2.0/24"])
    site = site_text(configured, nginx(), maintenance=True, actuators=[]).replace(
        "/24 0;", "/240 0;"
    )
    result = run_nginx_test(tmp_path, upstream_text(configured, "round_robin"), site)
    assert result.returncode == 1 and "[emerg]" in result.stderr


@pytest.mark.parametrize(
    ("valid", "broken"), [("ip_hash;", "ip_hash"), ("keepalive", "keep_alive"), ("}", "")]
)
def test_nginx_rejects_broken_upstreams(tmp_path: Path, valid: str, broken: str) -> None:
    configured = cluster(http_port=18080)
    upstream = upstream_text(configured, "ip_hash").replace(valid, broken)
    result = run_nginx_test(
        tmp_path,
        upstream,
        site_text(configured, nginx(), maintenance=False, actuators=["/shop/actuator"]),
    )
    assert result.returncode == 1 and "[emerg]" in result.stderr


def verify_unit(folder: Path, unit: str) -> subprocess.CompletedProcess[str]:
    java = folder / "java"
    java.symlink_to(shutil.which("true") or "")
    path = folder / "image-studio.service"
    path.write_text(unit.replace("/usr/bin/java", str(java)))
    return run("systemd-analyze", "verify", "--recursive-errors=no", "--man=no", str(path))


@pytest.mark.parametrize("profile", PROFILES)
def test_systemd_accepts_unit_without_warnings(tmp_path: Path, profile: Profile) -> None:
    configured = cluster(session_profile=profile, allow_session_loss=True)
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
    unit = render_unit(cluster(), "/usr/bin/java", "r1", JAR)
    rated = rate_exposure(tmp_path, unit)
    assert rated.returncode == 0, rated.stdout
    weakened = rate_exposure(tmp_path, unit.replace("SystemCallFilter=@system-service\n", ""))
    assert weakened.returncode == 1, weakened.stdout


@pytest.mark.parametrize(
    ("valid", "broken"),
    [("SuccessExitStatus", "SuccessExit"), ("Type=exec", "Type=java"), ("=/var/lib", "=var")],
)
def test_systemd_reports_broken_unit(tmp_path: Path, valid: str, broken: str) -> None:
    unit = render_unit(cluster(), "/usr/bin/java", "r1", JAR).replace(valid, broken)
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
    quoted = environment_value(value.replace("$", "$$"))
    (tmp_path / "environment.d" / "app.conf").write_text(f"VALUE={quoted}\n")
    read = run(ENVIRONMENT_READER, XDG_CONFIG_HOME=str(tmp_path), HOME=str(tmp_path))
    assert read.returncode == 0 and read.stderr == ""
    (line,) = [line for line in read.stdout.splitlines() if line.startswith("VALUE=")]
    assert run("sh", "-c", f'{line}; printf %s "$VALUE"').stdout == value
