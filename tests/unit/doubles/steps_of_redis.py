"""Run the Redis steps of a deploy, a backup and a restore on fake hosts."""

from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace

import pytest
from pyinfra.context import ctx_host

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.redis import password_rotation, sentinel_steps
from roles.redis import tls_steps as redis_tls
from roles.redis.group import RedisGroup
from roles.redis.sentinel_steps import shared_secrets
from session_cluster.commands.backups import backing_up, restoring
from session_cluster.commands.backups.archive import Manifest, Snapshot
from session_cluster.commands.backups.restoring import Backup
from session_cluster.commands.backups.stored import BackupHosts
from session_cluster.commands.drill import restoring as drill
from session_cluster.commands.drill.exercises import exercises
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import inventory
from tests.unit.doubles.role import FRESH_HOST


def keep_on_several(hosts: AnsweringHosts, monkeypatch: pytest.MonkeyPatch, jar: str) -> None:
    """Add a Redis host to a replicated site, then leave only one."""
    hosts.answers["redis_secrets"] = ["app_password a", "sentinel_password b"]
    monkeypatch.setattr(RedisGroup, "replicates", True)
    replicated = hosts.run(app_jar=jar)
    redis_host, server = replicated.cluster.redis[0], replicated.cluster.app[0]
    hosts.all_facts["app1"] = FRESH_HOST.splitlines()
    with ctx_host.use(replicated.host(server)):
        (follow,) = sentinel_steps.follow_redis._inner(replicated.redis, server)
        follow.execute(replicated.host(server).state, replicated.host(server), {})
    joining = Member("redis9", "192.0.2.29")
    shared_secrets(replicated.redis, joining)
    redis_tls._shared_ca(hosts.run(redis_tls=True).redis, joining)
    monkeypatch.setattr(RedisGroup, "replicates", False)
    hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), "sentinel_primary 192.0.2.21"]
    single = hosts.run(app_jar=jar)
    with ctx_host.use(single.host(redis_host)):
        (leave,) = sentinel_steps.remove_unused_sentinel._inner(single.redis, redis_host)
        leave.execute(single.host(redis_host).state, single.host(redis_host), {})


def fail_over(hosts: AnsweringHosts, monkeypatch: pytest.MonkeyPatch) -> None:
    """Kill a primary that no replica replaces."""
    monkeypatch.setattr("session_cluster.commands.drill.exercises.lasting_problems", lambda *_: [])
    run = hosts.run("drill")
    with pytest.raises(RefusedError, match="No replica took over from redis1 within 60 s"):
        exercises(run)[1].act(run, [])


def back_up_and_restore(hosts: AnsweringHosts, monkeypatch: pytest.MonkeyPatch) -> None:
    """Back up the sessions and certificates of a site, restore them, and test the backup."""
    stored = BackupHosts(inventory(tls="self_signed", server_names=["shop.example"]))
    hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), "redis sum", "redis_replication master"]
    lb, redis_host = stored.cluster.lb[0], stored.cluster.redis[0]
    for module in (backing_up, restoring):
        monkeypatch.setattr(module, "streaming_script", hosts.streaming_script)
    with pytest.raises(RefusedError, match="Can't read the sessions on redis1"):
        backing_up.back_up(stored)
    sessions = Snapshot(
        host="redis1",
        taken=datetime(2026, 12, 17, tzinfo=UTC),
        bytes=1,
        sha256="0" * 64,
        format="REDIS0010",
        redis="7.0.15",
        memory=1,
    )
    manifest = Manifest(app_name="site", sessions=sessions, certificates={})
    backup = Backup(Path("site.tar"), None, manifest, {lb.name: b"copy"})
    monkeypatch.setattr(restoring, "read_backup", lambda settings: backup)
    hosts.streamed = b"whole\n"
    for operation, member in (
        (restoring.restore_certificates, lb),
        (restoring.restore_sessions, redis_host),
    ):
        host = stored.host(member)
        with ctx_host.use(host):
            (step,) = operation._inner(stored=stored, member=member)
            step.execute(host.state, host, {})
    monkeypatch.setattr(drill, "read_backup", lambda settings: backup)
    hosts.answers |= {"restore_test_session": ["0 0"], "count_saved_sessions": ["1 0"]}
    drill.practise_restore(hosts.run("drill", backup="site.tar"), [SimpleNamespace(cookies={})])


def renew(hosts: AnsweringHosts, jar: str) -> None:
    """Continue a password rotation that an earlier run has begun."""
    hosts.all_facts["redis1"] = [
        *FRESH_HOST.splitlines(),
        "redis_secrets a",
        "rotates_passwords yes",
    ]
    run = hosts.run(app_jar=jar)
    member = run.cluster.redis[0]
    host = run.host(member)
    with ctx_host.use(host):
        (step,) = password_rotation.renew_passwords._inner(run.redis, member)
        step.execute(host.state, host, {})
