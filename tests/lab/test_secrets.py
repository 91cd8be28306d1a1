"""The Redis password and the app's properties can only be read by users that need them."""

from pathlib import Path
from secrets import token_hex

import pytest

from tests.lab import releases
from tests.lab.rig import APP, Rig

pytestmark = pytest.mark.light

HOSTS = ("lb1", "app1", "app2", "redis1")
PROPERTIES = f"/etc/{APP}/application.yml"


def hosts_with(cluster: Rig, secret: str, user: str = "root") -> list[str]:
    """Return the hosts on which a user can read the secret in a file."""
    search = f"grep -rlF {secret} /etc /opt /var /usr/share/{APP} /tmp /home 2>/dev/null || true"
    return [host for host in HOSTS if cluster.run(host, search, user=user)]


def owner_and_mode(cluster: Rig, host: str, path: str) -> str:
    return cluster.run(host, f"stat -c '%U:%G %a' {path}").strip()


@pytest.fixture
def password(cluster: Rig) -> str:
    found = cluster.run("redis1", f"cat /etc/redis/{APP}.password")
    assert len(found) == 64
    return found


def test_output_never_contains_the_redis_password(cluster: Rig, password: str) -> None:
    sticky = cluster.deploy_well("session_profile=sticky", flags=["-y", "-vvv"]).output
    plan = cluster.deploy_well(flags=["--dry", "--diff", "-vvv", "--debug"]).output
    clustered = cluster.deploy_well(flags=["-y", "--diff", "-vvv", "--debug"]).output
    verified = cluster.verify_well().output
    for output in (sticky, plan, clustered, verified):
        assert password not in output


def test_process_list_never_contains_the_redis_password(cluster: Rig, password: str) -> None:
    listing = "ps axww -o args; ps axeww"
    for host in HOSTS:
        assert password not in cluster.run(host, listing, user="admin"), host


def test_redis_password_is_only_in_protected_files(cluster: Rig, password: str) -> None:
    assert hosts_with(cluster, password, user="admin") == []
    assert hosts_with(cluster, password) == ["app1", "app2", "redis1"]


@pytest.mark.in_place
def test_properties_stay_protected_after_deploys_and_rollbacks(
    cluster: Rig, tmp_path: Path
) -> None:
    secret = token_hex(16)
    properties = f'spring_properties={{"site.password": "{secret}"}}'

    def assert_protected() -> None:
        assert hosts_with(cluster, secret, user="admin") == []
        assert hosts_with(cluster, secret) == ["app1", "app2"]
        for host in ("app1", "app2"):
            assert owner_and_mode(cluster, host, PROPERTIES) == f"root:{APP} 640"

    cluster.deploy_well(properties, releases.light(tmp_path / "next.jar"))
    assert_protected()
    # Earlier versions of the kit left this copy readable for all users.
    cluster.run("app1", f"chmod 0644 /var/lib/session-cluster/{APP}/healthy/properties")
    failed = cluster.deploy(properties, "app_java_opts=-XX:NoSuchOption")
    assert "Active releases: " in failed.output
    assert_protected()
    cluster.deploy_well(properties, script="rollback.py")
    assert_protected()


def test_deploy_protects_properties_of_earlier_kit_versions(cluster: Rig) -> None:
    cluster.run("app1", f"chmod 0644 {PROPERTIES} && systemctl restart {APP}")
    cluster.deploy_well()
    assert owner_and_mode(cluster, "app1", PROPERTIES) == f"root:{APP} 640"
    assert cluster.deploy_well().changed == {}


def test_redis_refuses_commands_without_password(cluster: Rig) -> None:
    address = cluster.address("redis1")
    answer = cluster.run("redis1", f"redis-cli -h {address} dbsize 2>&1 || true")
    assert "NOAUTH" in answer


def test_app_user_cannot_list_or_empty_redis(cluster: Rig) -> None:
    ask = f"REDISCLI_AUTH=$(cat /etc/redis/{APP}.password) redis-cli --user {APP}"
    refused = ("KEYS '*'", "FLUSHALL", "CONFIG SET timeout 1", "GET of-somebody-else")
    for command in (*refused, "CONFIG GET '*auth*'"):
        assert "NOPERM" in cluster.run("redis1", f"{ask} {command} 2>&1 || true"), command


def test_deploy_returns_the_app_folder_to_root(cluster: Rig) -> None:
    owner = f"stat -c '%U:%G %a' /opt/{APP}"
    assert cluster.run("app1", owner).strip() == "root:root 755"
    # As an earlier version of the kit left it.
    cluster.run("app1", f"chown {APP}: /opt/{APP}")
    cluster.deploy_well()
    assert cluster.run("app1", owner).strip() == "root:root 755"
    assert cluster.deploy_well().changed == {}
