"""The host and the redis-cli command with which the kit queries Redis."""

import os
import subprocess
from pathlib import Path

import pytest
import trustme

from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands
from roles.agent.machine.files import Files
from roles.agent.machine.machine import machine_of
from roles.agent.redis.client import UnreachableError
from roles.agent.redis.targets import redis_of
from roles.app.files import render_environment
from roles.redis.access import SYSTEM_CAS, app_target, redis_access, redis_listing_access
from roles.redis.paths import RedisPaths
from tests.unit.doubles.named_server import named_server
from tests.unit.doubles.redis_group import APP1, HOSTS, REDIS1, app_of, redis_group

PASSWORD = "S/e+c=r&t!'$"
EXTERNAL = redis_group(
    0,
    redis_address="redis.example.org",
    redis_port=7000,
    redis_user="shop",
    redis_password_from="SECRET",
    redis_tls=True,
)


def test_own_redis_is_queried_on_its_host() -> None:
    access = redis_access(redis_group(app_name="shop", redis_port=6380))
    assert access.member.name == "redis1"
    assert access.command("GET", "a b") == (
        'REDISCLI_AUTH="$(cat /etc/redis/shop.password)" redis-cli --user shop -h 192.0.2.21 '
        "-p 6380 GET 'a b'"
    )
    assert redis_listing_access(redis_group()).command("--scan") == (
        'REDISCLI_AUTH="$(cat /etc/redis/admin.password)" redis-cli -p 6379 --scan'
    )


def test_redis_with_tls_is_queried_with_tls() -> None:
    with_tls = redis_group(redis_tls=True)
    assert " --tls --insecure --cacert " in redis_access(with_tls).command("PING")
    assert redis_listing_access(with_tls).command("--scan").endswith(" -p 6380 --scan")


REDIS_CLI = f"""#!/bin/sh
echo "$REDISCLI_AUTH $*" >>"$PLAY/calls"
case "$*" in *get-master-addr-by-name*) printf '{HOSTS[1]}\\n6379\\n' ;; esac
"""


def test_primary_is_queried_with_several_redis_hosts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "password").write_text("5e55ion")
    (tmp_path / "redis-cli").write_text(REDIS_CLI)
    (tmp_path / "redis-cli").chmod(0o755)
    monkeypatch.setattr(RedisPaths, "redis_password_file", str(tmp_path / "password"))
    several = redis_group(3, app_name="shop")
    environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "PLAY": str(tmp_path)}
    subprocess.run(
        ["sh", "-c", redis_access(several).command("GET", "a b")],
        env=environment,
        check=True,
    )
    assert (tmp_path / "calls").read_text().splitlines() == [
        "5e55ion --user shop -p 26379 sentinel get-master-addr-by-name sessions",
        f"5e55ion --user shop -p 6379 -h {HOSTS[1]} GET a b",
    ]
    assert redis_listing_access(several).command("--scan") == (
        'REDISCLI_AUTH="$(cat /etc/redis/admin.password)" redis-cli -p 6379 --scan'
    )


def test_external_redis_is_queried_from_app_server() -> None:
    access = redis_access(EXTERNAL)
    assert access == redis_listing_access(EXTERNAL) and access.member == APP1
    assert access.command("PING").endswith(
        ')" redis-cli --user shop -h redis.example.org -p 7000 --tls --cacert '
        f"{SYSTEM_CAS} --sni redis.example.org PING"
    )


def test_own_redis_is_queried_while_sessions_are_in_memory() -> None:
    access = redis_access(redis_group(redis_address="redis.example.org", session_profile="sticky"))
    assert access.member == REDIS1


def test_external_redis_is_queried_with_password_of_app(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    environment_file = tmp_path / "app.env"
    environment_file.write_text(render_environment(*app_of(EXTERNAL, PASSWORD), {}))
    redis_cli = tmp_path / "redis-cli"
    redis_cli.write_text('#!/bin/sh\nprintf "%s" "$REDISCLI_AUTH"\n')
    redis_cli.chmod(0o755)
    environment = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    monkeypatch.setattr(RedisPaths, "environment_file", str(environment_file))
    command = redis_access(EXTERNAL).command("PING")
    result = subprocess.run(["sh", "-c", command], env=environment, capture_output=True, text=True)
    assert result.stdout == PASSWORD and PASSWORD not in command


@pytest.mark.parametrize(
    ("name", "has_cas", "error"),
    [
        ("localhost", True, "no answer"),
        ("other.example", True, "not valid for 'localhost'"),
        ("localhost", False, "certificate verify failed"),
    ],
)
def test_external_redis_gets_the_password_only_with_a_certificate_for_its_name(
    tmp_path: Path, name: str, has_cas: bool, error: str
) -> None:
    ca, cas = trustme.CA(), tmp_path / "cas.pem"
    if has_cas:
        ca.cert_pem.write_to_path(cas)
    machine = machine_of(Clock(), Files(), Commands(), print)
    with named_server(ca.issue_cert(name)) as server:
        target = app_target(EXTERNAL, PASSWORD)._replace(
            address="localhost", port=server.port, trusted_file=str(cas)
        )
        # The empty line ends the request for this server, which is no Redis.
        with pytest.raises(UnreachableError, match=error):
            redis_of(machine, RedisPaths("shop").redis_layout, target, 10).ask("ECHO", "\r\n")
    received = b"".join(server.visits[0].head)
    assert (PASSWORD.encode() in received) == (name == "localhost" and has_cas)
