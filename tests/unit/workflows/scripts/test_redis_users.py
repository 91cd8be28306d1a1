"""redis.sh sets the users of a real Redis, and fails unless Redis accepts all of them."""

import os
import re
import subprocess
from hashlib import sha256

import pytest

from roles.engine.folders import KIT
from roles.engine.scripts import script_part
from roles.redis.files import redis_rights
from roles.redis.own_data import OwnData
from roles.redis.sentinel_files import sentinel_variables
from session_cluster.commands.check.redis import local_redis
from tests.unit.doubles.redis_group import REDIS1, redis_group

SCRIPT = (KIT / "roles/redis/scripts/redis.sh").read_text()
FUNCTIONS = re.findall(r"^(?:own_users|set_users|report_rejected)\(\) .*?^}$", SCRIPT, re.M | re.S)


@pytest.mark.parametrize("replicates", ["", "yes"])
@pytest.mark.parametrize("fault", ["", "rights", "login", "stopped"])
def test_every_user_must_be_accepted(tmp_path, replicates, fault):
    group = redis_group(redis_key_prefixes=["cache:", "locks:"])
    with local_redis(group.settings, tmp_path) as redis:
        (tmp_path / "admin").write_text("wrong" if fault == "login" else redis.admin_password)
        (tmp_path / "password").write_text("new")
        variables = {
            **sentinel_variables(group, REDIS1, REDIS1.address),
            "app_name": "site",
            "rights": redis_rights(group.settings, True, OwnData() if replicates else None)
            + (" +nonsense" if fault == "rights" else ""),
            "replicates": replicates,
            "sentinel_user": "sentinel",
            "redis_admin_password_file": "admin",
            "redis_password_file": "password",
            "sentinel_password_file": "password",
            "redis_cli": "redis-cli",
            "port": str(redis.port),
        }
        if fault == "stopped":
            redis.ask("shutdown", "nosave")
        names = "redis_cli", "redis_passwords", "redis_restart"
        parts = [script_part(f"redis/scripts/parts/{name}.sh") for name in names]
        script = "\n".join([*parts, *FUNCTIONS, 'say() { echo "$@"; }', "set -e", "set_users"])
        ended = subprocess.run(
            ["sh", "-c", script], env=os.environ | variables, cwd=tmp_path, capture_output=True
        )
        assert (ended.returncode, b"Redis rejected" in ended.stdout) == (bool(fault), bool(fault))
        if not fault:
            assert redis.ask("acl", "list").count(sha256(b"new").hexdigest()) == 1 + bool(
                replicates
            )
