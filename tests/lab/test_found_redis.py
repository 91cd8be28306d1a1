"""An existing Redis on the Redis host: refused by default, and taken over with adopt_redis."""

import re
from collections.abc import Iterator

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.lab.following import data_in, refusal_of
from tests.lab.rig import APP, Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

FILES = (
    Paths.redis_conf,
    Paths.redis_settings,
    Paths.redis_users,
    Paths.redis_loaded,
    Paths.redis_unit_options,
)
KIT_FILES = " ".join((*FILES, Paths.redis_admin_password_file, f"/etc/redis/{APP}.password"))
# Installs Redis as Debian configures it, with three keys, of which the last is not saved yet.
INSTALL_DEFAULT_REDIS = f"""
systemctl stop redis-server && rm -rf {KIT_FILES} /var/lib/redis/*
apt-get install -qq --reinstall -o Dpkg::Options::=--force-confmiss redis-server >/dev/null 2>&1
systemctl daemon-reload && systemctl start redis-server
redis-cli mset one 1 two 2 && redis-cli save && redis-cli -n 3 set three 3
systemd-run -q --unit=somebody redis-cli subscribe news
"""
CLI = f"REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) redis-cli"


@pytest.fixture
def with_existing_redis(cluster: Rig) -> Iterator[Rig]:
    cluster.run("redis1", INSTALL_DEFAULT_REDIS)
    yield cluster
    cluster.run("redis1", f"systemctl stop somebody; {CLI} flushall")


def test_existing_redis_is_refused_and_then_adopted_with_its_data(
    with_existing_redis: Rig,
) -> None:
    cluster = with_existing_redis
    before = cluster.run("redis1", f"sha256sum {Paths.redis_conf}; redis-cli dbsize")
    refused = cluster.deploy()
    assert refused.exit_code == 1
    error = "it has a Redis that the kit has not set up, with 3 keys and clients from 127.0.0.1."
    assert error in refused.output and "adopt_redis=true" in refused.output
    assert cluster.run("redis1", f"sha256sum {Paths.redis_conf}; redis-cli dbsize") == before
    cluster.run("redis1", "redis-cli config set requirepass its-own")
    advice = refusal_of(cluster, *data_in(refused.output, "needs it, set"))
    (file,) = re.findall(r"write its password into (\S+)", advice)
    cluster.run("redis1", f"umask 077 && echo its-own >{file}")
    adopted = cluster.deploy_well(*data_in(advice, "by root, and set"))
    assert "Redis on redis1 restarts (aclfile from nothing to " in adopted.output
    assert cluster.run("redis1", f"{CLI} mget one two; {CLI} -n 3 get three").split() == [
        *("1", "2", "3"),
    ]
    assert "NOAUTH" in cluster.run("redis1", "redis-cli get one")
    assert cluster.deploy_well().changed == {}
