"""The Redis host that a backup copies, the plan of a backup, and the checks of a restore."""

from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path

import pytest

from roles.engine.errors import RefusedError
from session_cluster.commands.backups import restoring
from session_cluster.commands.backups.archive import Manifest, Snapshot, write_archive
from session_cluster.commands.backups.backing_up import plan
from session_cluster.commands.backups.encryption import written
from session_cluster.commands.backups.restoring import read_backup
from session_cluster.commands.backups.stored import BackupHosts
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import inventory
from tests.unit.doubles.role import FRESH_HOST

HOSTS = ("redis1", "app1", "app2")
NOTHING_TO_COPY = "There is nothing to back up: "


@pytest.fixture
def hosts(monkeypatch: pytest.MonkeyPatch) -> AnsweringHosts:
    """Return hosts whose Redis state a test can set."""
    return AnsweringHosts(monkeypatch)


@pytest.mark.parametrize(
    ("replication", "source"),
    [
        # A replica in sync, because the primary serves the app.
        (("master", "slave 192.0.2.21 down", "slave 192.0.2.21 up"), "app2"),
        (("master", "slave 192.0.2.21 down", None), "redis1"),
        ((None, "slave 192.0.2.11 up", "master"), "app1"),
    ],
)
def test_backup_prefers_a_replica_in_sync(
    hosts: AnsweringHosts, replication: tuple[str | None, ...], source: str
) -> None:
    stored = BackupHosts(inventory())
    stored.cluster = replace(stored.cluster, every_redis=tuple(map(stored.cluster.member, HOSTS)))
    for name, state in zip(HOSTS, replication, strict=True):
        hosts.all_facts[name] = [
            *FRESH_HOST.splitlines(),
            *([f"redis_replication {state}"] * bool(state)),
        ]
    assert stored.session_source().name == source


def test_backup_plan_names_its_sources_or_refuses_if_there_are_none(hosts: AnsweringHosts) -> None:
    hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), "redis_replication master"]
    assert plan(BackupHosts(inventory(server_names=["shop.example"], tls="acme"))) == (
        "Copies the sessions from redis1 and the certificates of 192.0.2.1 to backups, "
        "not encrypted (backup_public_key)."
    )
    with pytest.raises(RefusedError, match=NOTHING_TO_COPY):
        plan(BackupHosts(inventory(session_profile="sticky")))
    hosts.all_facts["redis1"] = FRESH_HOST.splitlines()
    with pytest.raises(RefusedError, match=r"No Redis responds on redis1\."):
        plan(BackupHosts(inventory()))


def test_backup_leaves_out_a_certificate_whose_path_only_nginx_knows(hosts, tmp_path):
    site = tmp_path / "site.conf"
    site.write_text(
        "server { listen 443 ssl; server_name shop.example; include snippets/ssl.conf;"
        " location / { proxy_pass http://image-studio; } }"
    )
    hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), "redis_replication master"]
    planned = plan(BackupHosts(inventory(nginx_site=str(site))))
    assert planned.startswith("Copies the sessions from redis1 to backups")
    assert "The certificate is left out" in planned
    with pytest.raises(RefusedError, match=NOTHING_TO_COPY):
        plan(BackupHosts(inventory(nginx_site=str(site), session_profile="sticky")))


def test_restore_refuses_missing_encrypted_or_foreign_backup(
    hosts: AnsweringHosts, tmp_path: Path
) -> None:
    foreign, encrypted = tmp_path / "others.tar", tmp_path / "sealed.tar.age"
    encrypted.touch()
    with written(foreign, tmp_path / "part", None) as output:
        write_archive(output, Manifest(app_name="blog", sessions=None, certificates={}), None, {})
    for backup, error in {
        "": "add --data backup=FILE",
        str(tmp_path / "none"): "but this machine has no such file",
        str(encrypted): "is encrypted: add its private key",
        str(foreign): "is a backup of blog, but this inventory's app is image-studio",
    }.items():
        with pytest.raises(RefusedError, match=error):
            read_backup(BackupHosts(inventory(backup=backup)).cluster.settings)


def test_sessions_are_restored_once_a_deploy_has_installed_redis(hosts: AnsweringHosts) -> None:
    snapshot = Snapshot.model_construct(taken=datetime.now(UTC))
    manifest = Manifest(app_name="image-studio", sessions=snapshot, certificates={})
    backup = restoring.Backup(Path("site.tar"), None, manifest, {})
    with pytest.raises(RefusedError, match="no Redis yet for the sessions: deploy, then run this"):
        restoring._plan(BackupHosts(inventory()), backup)
    deploy = hosts.run()
    assert deploy.redis.group.deploys(deploy.redis.primary())
    hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), "redis sum", "redis_replication master"]
    (line,) = restoring._plan(BackupHosts(inventory()), backup)
    assert line.startswith("Restores the sessions") and "on redis1" in line
    hosts.all_facts["redis1"].remove("redis_replication master")
    with pytest.raises(RefusedError, match="redis1: Redis doesn't respond"):
        restoring._plan(BackupHosts(inventory()), backup)
