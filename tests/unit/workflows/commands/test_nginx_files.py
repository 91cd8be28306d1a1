"""nginx's rendered files, checked by nginx within the configuration that `check` writes."""

import subprocess
from pathlib import Path

import pytest

from roles.profile import Profile
from session_cluster.commands.check.nginx import write_configuration
from tests.unit.doubles.lb import lb_settings, nginx, site_text, upstream_text
from tests.unit.roles.app.test_checkers import PROFILES, run


def run_nginx_test(folder: Path, upstream: str, site: str) -> subprocess.CompletedProcess[str]:
    configuration = write_configuration(folder, upstream, site)
    return run("nginx", "-t", "-e", "stderr", "-p", str(folder), "-c", str(configuration))


def has_warning(result):
    """Ignore the one that .github/details/nginx.md calls harmless. It depends on the app's name."""
    return any("[warn]" in e and "variables_hash" not in e for e in result.stderr.splitlines())


@pytest.mark.parametrize("in_rotation", [(), ("app2",), ("app1", "app2")])
@pytest.mark.parametrize("profile", PROFILES)
def test_nginx_accepts_rendered_files(
    tmp_path: Path, profile: Profile, in_rotation: tuple[str, ...]
) -> None:
    configured = lb_settings(session_profile=profile, http_port=18080)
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
    assert not has_warning(result) and "test is successful" in result.stderr


@pytest.mark.parametrize("features", [{}, {"ipv6": False}])
def test_nginx_accepts_site_for_hosts_without_some_features(
    tmp_path: Path, features: dict[str, bool]
) -> None:
    configured = lb_settings(http_port=18080, virtual_ip="192.0.2.9")
    site = site_text(configured, nginx(**features), maintenance=False, actuators=["/shop/actuator"])
    result = run_nginx_test(tmp_path, upstream_text(configured, "round_robin"), site)
    assert result.returncode == 0, result.stderr
    assert not has_warning(result) and "test is successful" in result.stderr


def test_nginx_accepts_longest_app_name(tmp_path: Path) -> None:
    configured = lb_settings(app_name="a" * 31, http_port=18080, trusted_proxies=["192.0.2.0/24"])
    site = site_text(configured, nginx(), maintenance=False, actuators=[])
    result = run_nginx_test(tmp_path, upstream_text(configured, "round_robin"), site)
    assert result.returncode == 0, result.stderr


@pytest.mark.parametrize("bypass", [[], ["192.0.2.0/24", "192.0.2.7", "2001:db8::/32", "::1"]])
def test_nginx_accepts_site_in_maintenance(tmp_path: Path, bypass: list[str]) -> None:
    configured = lb_settings(http_port=18080, maintenance_bypass=bypass)
    upstream = upstream_text(configured, "round_robin")
    result = run_nginx_test(
        tmp_path, upstream, site_text(configured, nginx(), maintenance=True, actuators=[])
    )
    assert result.returncode == 0, result.stderr
    assert not has_warning(result) and "test is successful" in result.stderr


def test_nginx_rejects_invalid_network_in_maintenance_bypass(tmp_path: Path) -> None:
    configured = lb_settings(http_port=18080, maintenance_bypass=["192.0.2.0/24"])
    site = site_text(configured, nginx(), maintenance=True, actuators=[]).replace(
        "/24 0;", "/240 0;"
    )
    result = run_nginx_test(tmp_path, upstream_text(configured, "round_robin"), site)
    assert result.returncode == 1 and "[emerg]" in result.stderr


@pytest.mark.parametrize(
    ("valid", "broken"), [("ip_hash;", "ip_hash"), ("keepalive", "keep_alive"), ("}", "")]
)
def test_nginx_rejects_broken_upstreams(tmp_path: Path, valid: str, broken: str) -> None:
    configured = lb_settings(http_port=18080)
    upstream = upstream_text(configured, "ip_hash").replace(valid, broken)
    result = run_nginx_test(
        tmp_path,
        upstream,
        site_text(configured, nginx(), maintenance=False, actuators=["/shop/actuator"]),
    )
    assert result.returncode == 1 and "[emerg]" in result.stderr
