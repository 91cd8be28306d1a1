"""The first deploy to bare hosts, and dry runs."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from roles.engine.version import VERSION
from tests.lab.guides import Reader
from tests.lab.installed import install, write_site
from tests.lab.polling import polling
from tests.lab.rig import ACTIVE_UNIT, APP, CLOUD, Rig

# Blocks connections out of the hosts' network, except for DNS (TCP and UDP on port 53) and for apt,
# which downloads packages as its own user.
BLOCK_ALL_BUT_APT = """
for family in -4 -6; do
    for protocol in 6 17; do
        ip $family rule add pref 99 ipproto $protocol dport 53 lookup main
    done
    ip $family rule add pref 100 uidrange "$(id -u _apt)-$(id -u _apt)" lookup main
    ip $family rule add pref 101 lookup main suppress_prefixlength 0
    ip $family rule add pref 102 unreachable
done
! ip route get 192.0.2.1 2>/dev/null
"""
FAILING_CHECK = """def test_hostname(host):
    assert host.check_output("hostname") == "app1"
"""
UNBLOCK = """
for rule in 99 99 100 101 102; do
    ip -4 rule del pref $rule
    ip -6 rule del pref $rule
done
"""


@contextmanager
def only_apt_downloads(rig: Rig) -> Iterator[None]:
    """Make all downloads on the hosts fail except those of apt."""
    for host in rig.topology.hosts:
        rig.run(host.name, BLOCK_ALL_BUT_APT)
    try:
        yield
    finally:
        for host in rig.topology.hosts:
            rig.run(host.name, UNBLOCK)


def test_dry_run_on_bare_hosts_changes_nothing(bookworm: Rig) -> None:
    before = bookworm.files()
    outcome = bookworm.deploy(flags=["--dry"])
    assert outcome.exit_code == 0, outcome.output
    assert bookworm.files() == before


@pytest.mark.core
def test_installed_kit_deploys_to_bare_hosts_and_second_deploy_changes_nothing(
    bookworm: Rig, tmp_path: Path
) -> None:
    kit = install(tmp_path)
    with bookworm.in_cloud(CLOUD) as cloud:
        write_site(kit, cloud)
        with polling(cloud.url) as pages, only_apt_downloads(cloud):
            output = kit.run("deploy", "-y", "production.py")
        reader = Reader(kit, {"shop": APP})
        reader.follow("verification#")
        assert "4 passed" in reader.follow("verification#Your own checks")
        reader.add("checks/test_my_site.py", FAILING_CHECK)
        failed = kit.run("verify", "production.py", "checks", "-k", "hostname", exit_code=1)
    assert "1 failed, 1 passed" in failed and "test_hostname[app2]" in failed
    assert " starts on app1, app2" in output
    assert output.endswith(f"--> The site answers with status 302: {cloud.url}/\n")
    # Its package would have started nginx with a welcome page.
    assert pages and not any("Welcome to nginx" in page for page in pages), pages
    assert 'failures="0"' in (kit.folder / "report.xml").read_text()
    # Its package would have started Redis before it was configured, open to all users of the host.
    log = bookworm.run("redis1", "cat /var/log/redis/redis-server.log")
    assert log.count("Redis is starting") == 1
    # systemd's exposure level of the app must not exceed 2.0 of 10.
    bookworm.run("app1", f"systemd-analyze security --no-pager --threshold=20 {ACTIVE_UNIT}")
    assert bookworm.deploy_well().changed == {}
    assert f'"kit_version": "{VERSION}"' in bookworm.status("--json").output
    with bookworm.in_cloud(replace(CLOUD, open_ports=(22,))):
        output = kit.run("deploy", "-y", "production.py")
        assert "Nothing was changed" in output and "Allow TCP port 80 from your visitors" in output
        assert "Started" in kit.run("logs", "production.py")
        assert kit.run("exec", "production.py", "--limit", "lb", "--", "id -un").endswith("root\n")


def test_dry_run_of_profile_change_changes_nothing(cluster: Rig) -> None:
    files, started = cluster.files(), cluster.started()
    outcome = cluster.deploy("session_profile=sticky", flags=["--dry", "--diff"])
    assert outcome.exit_code == 0, outcome.output
    assert (cluster.files(), cluster.started()) == (files, started)
    differences = outcome.output.partition("Will modify ")[2]
    assert "+     ip_hash;" in differences
    assert "- SPRING_DATA_REDIS_PASSWORD=********" in differences
    assert cluster.run("redis1", f"cat /etc/redis/{APP}.password") not in outcome.output
    assert cluster.deploy_well().changed == {}
