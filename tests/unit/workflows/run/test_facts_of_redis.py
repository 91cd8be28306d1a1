"""facts.sh on a Redis host: Redis, Sentinel, sessions and the ports of other apps."""

import pytest

from roles.redis.facts import FoundRedis, FoundReplication
from roles.redis.files import render_redis_seed
from roles.system.facts import Neighbour
from tests.unit.doubles.folder_host import FolderHost

KEYS = """\
shop:sessions:0b1c
shop:sessions:0d2e
shop:sessions:expires:0b1c
shop:sessions:expirations
"""
# Accepts two passwords, but lists keys only for the administrator.
REDIS_CLI = f"""#!/bin/sh
case "$REDISCLI_AUTH $*" in
"app -p 1 --user site ping") echo PONG ;;
"admin -p 1 --scan --pattern shop:sessions:*") cat <<'END'
{KEYS}END
    ;;
*) exit 1 ;;
esac
"""


@pytest.fixture
def with_redis(host: FolderHost) -> FolderHost:
    host.write("bin/redis-cli", REDIS_CLI).chmod(0o755)
    host.write("etc/redis.password", "app")
    host.write("etc/admin.password", "admin")
    return host


def test_sessions_are_counted_without_their_index_keys(with_redis: FolderHost) -> None:
    found = with_redis.facts()
    assert (found.redis_answers, found.sessions_in_redis) == (True, 2)


def test_sessions_are_counted_at_the_port_and_in_the_namespace_that_redis_has(
    with_redis: FolderHost,
) -> None:
    with_redis.write("bin/redis-cli", REDIS_CLI.replace("-p 1", "-p 7").replace("shop:", "old:eu:"))
    with_redis.write("etc/session-cluster.conf", "port 7\n")
    users = (
        "user blog on #1 ~blog:*\nuser site on #2 resetkeys ~old:eu:* ~cache:* &old:eu:event:*\n"
    )
    with_redis.write("etc/users.acl", users)
    assert with_redis.facts().sessions_in_redis == 2


def test_session_count_is_zero_without_sessions(with_redis: FolderHost) -> None:
    with_redis.write("bin/redis-cli", REDIS_CLI.replace(KEYS, ""))
    assert with_redis.facts().sessions_in_redis == 0


@pytest.mark.parametrize(
    ("changed", "answers"), [("etc/redis.password", False), ("etc/admin.password", True)]
)
def test_session_count_is_unknown_if_login_fails(
    with_redis: FolderHost, changed: str, answers: bool
) -> None:
    with_redis.write(changed, "another")
    found = with_redis.facts()
    assert (found.redis_answers, found.sessions_in_redis) == (answers, None)


FOLLOWS = r"role:slave\r\nmaster_host:2001:db8::22\r\nmaster_link_status:{}\r\n"
REPLICATION = """#!/bin/sh
case "$REDISCLI_AUTH $*" in
"admin -p 1 info replication") printf '{}' ;;
"admin -p 2 sentinel get-master-addr-by-name sessions") printf '2001:db8::22\\n6379\\n' ;;
esac
"""


@pytest.mark.parametrize(
    ("output", "found"),
    [
        (r"role:master\r\nconnected_slaves:2\r\n", FoundReplication(True, None, False)),
        (FOLLOWS.format("up"), FoundReplication(False, "2001:db8::22", True)),
        (FOLLOWS.format("down"), FoundReplication(False, "2001:db8::22", False)),
        ("", None),
    ],
)
def test_replication_state_is_reported(
    with_redis: FolderHost, output: str, found: FoundReplication | None
) -> None:
    with_redis.write("bin/redis-cli", REPLICATION.format(output))
    assert with_redis.facts().redis_replication == found


def test_primary_is_reported_if_host_has_sentinel(with_redis: FolderHost) -> None:
    assert with_redis.facts().sentinel_primary is None
    with_redis.write("etc/sentinel.password", "5e55ion")
    assert with_redis.facts().sentinel_primary == "-"
    with_redis.write("etc/sentinel.conf", "port 2\n")
    with_redis.write("bin/redis-cli", REPLICATION)
    assert with_redis.facts().sentinel_primary == "2001:db8::22"
    tls_settings = 'port 0\ntls-port 2\ntls-cert-file "/redis.pem"\n'
    with_redis.write("etc/sentinel.conf", tls_settings)
    login = "admin --tls --insecure --cacert /redis.pem -p 2"
    with_redis.write("bin/redis-cli", REPLICATION.replace("admin -p 2", login))
    assert with_redis.facts().sentinel_primary == "2001:db8::22"


def test_port_is_reported_only_for_sentinel_set_up_by_kit(with_redis: FolderHost) -> None:
    with_redis.write("etc/users.acl", "user default on ~*")
    with_redis.write("etc/sentinel.conf", "port 26380\n")
    assert with_redis.facts().sentinel_listens is None
    with_redis.write("etc/sentinel.password", "5e55ion")
    assert with_redis.facts().sentinel_listens == 26380
    with_redis.write("etc/sentinel.conf", "port 0\ntls-port 26381\n")
    assert with_redis.facts().sentinel_listens == 26381


def test_checksum_of_redis_secrets_covers_only_shared_passwords(with_redis: FolderHost) -> None:
    alone = with_redis.facts().redis_secrets
    with_redis.write("etc/sentinel.password", "5e55ion")
    shared = with_redis.facts().redis_secrets
    with_redis.write("etc/admin.password", "another")
    assert with_redis.facts().redis_secrets == shared
    with_redis.write("etc/redis.password", "another")
    assert len({alone, shared, with_redis.facts().redis_secrets, None}) == 4


def test_only_ports_of_other_apps_are_reported(host: FolderHost) -> None:
    for name, port in {"shop": 9090, "site": 8080}.items():
        host.write(f"{name}/lock", "")
        host.write(f"etc/{name}.env", f'A="b"\nSERVER_PORT="{port}"\n')
        listening = f"    listen {port + 1} default_server;\n    listen [::]:{port + 1};\n"
        host.write(f"nginx/enabled-{name}", f"server {{\n{listening}}}\n")
    assert host.facts().neighbours == (
        Neighbour("shop", "app_port", 9090),
        Neighbour("shop", "http_port", 9091),
    )


# A Redis that the kit has not set up: on another port, with one client besides this one.
EXISTING_REDIS = """#!/bin/sh
[ "$1 $2" = "-p 7000" ] || exit 1
case "$REDISCLI_AUTH $3 $4" in
"$PASSWORD info keyspace") printf '# Keyspace\\r\\ndb0:keys=5,a=0\\r\\ndb3:keys=7,a=1\\r\\n' ;;
"$PASSWORD client list")
    echo 'id=3 addr=10.0.0.5:4711 laddr=10.0.0.21:6379 name= cmd=get user=default'
    echo 'id=4 addr=10.0.0.5:4712 laddr=10.0.0.21:6379 name= cmd=set user=default'
    echo 'id=5 addr=127.0.0.1:4713 laddr=127.0.0.1:6379 name= cmd=client|list user=default'
    ;;
*) echo 'NOAUTH Authentication required.' ;;
esac
"""


def add_existing_redis(host: FolderHost, active: bool = True, password: str = "") -> FolderHost:
    host.write("etc/redis.conf", f"port 7000\ndir {host.folder}/data\n")
    redis_cli = EXISTING_REDIS.replace("$PASSWORD", password)
    host.write("bin/redis-cli", redis_cli).chmod(0o755)
    host.write("bin/pgrep", "#!/bin/sh\necho 7 java -Dsession-cluster.port=80\n").chmod(0o755)
    host.write("bin/systemctl", f"#!/bin/sh\n[ {int(active)} = 1 ]\n").chmod(0o755)
    return host


def test_existing_redis_is_reported_with_its_keys_and_clients(host: FolderHost) -> None:
    assert host.facts().found_redis is None
    assert add_existing_redis(host).facts().found_redis == FoundRedis("runs", 12, ("10.0.0.5",))
    host.write("etc/redis.conf", "# Made by the deploy.\nport 7000\n")
    assert host.facts().found_redis is None


def test_existing_redis_is_queried_with_password_from_file(host: FolderHost) -> None:
    found = add_existing_redis(host, password="secret")
    assert found.facts().found_redis == FoundRedis("closed", 0, ())
    found.write("etc/admin.password", "secret")
    assert found.facts().found_redis == FoundRedis("runs", 12, ("10.0.0.5",))


@pytest.mark.parametrize(("size", "found"), [(200, None), (201, FoundRedis("stopped", 0, ()))])
def test_stopped_redis_is_reported_only_if_it_has_data(
    host: FolderHost, size: int, found: FoundRedis | None
) -> None:
    add_existing_redis(host, active=False).write("data/dump.rdb", "x" * size)
    assert host.facts().found_redis == found


def test_redis_set_up_by_kit_is_not_reported_as_existing(host: FolderHost) -> None:
    add_existing_redis(host).write("etc/redis.conf", render_redis_seed())
    assert host.facts().found_redis is None


def test_settings_of_another_redis_and_sentinel_are_reported(host: FolderHost) -> None:
    add_existing_redis(host)
    sentinel = host.write("etc/sentinel.conf", "sentinel monitor mymaster 127.0.0.1 6379 2\n")
    assert host.facts().found_settings == (host.paths["redis_conf"],)
    host.write("etc/redis.conf", render_redis_seed())
    sentinel.write_text("sentinel monitor mymaster 10.0.0.5 6379 2\n")
    assert host.facts().found_settings == (str(sentinel),)
