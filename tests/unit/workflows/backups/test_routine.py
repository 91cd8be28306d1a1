"""Backups every day: the removal of old ones and the result on the hosts."""

from hashlib import sha256

import pytest

from roles.engine.errors import RefusedError
from session_cluster.commands.backups import backing_up
from session_cluster.commands.backups.stored import BackupHosts
from tests.unit.doubles.examples import inventory
from tests.unit.doubles.role import FRESH_HOST

HEAD = f"bytes 1\nsha256 {sha256(b'x').hexdigest()}\nformat REDIS0010\nredis-ver 7\nused-mem 1\n"
SNAPSHOT = f"{HEAD}ctime 1798000000\n\nx"
OLDEST = "shop-20260101T000000Z.tar.age"
OWN = (OLDEST, "shop-20260102T000000Z.tar")
# The last one is from another site.
FILES = {*OWN, "shop-20250101T000000Z.tar"}


@pytest.fixture
def back_up(hosts, tmp_path, monkeypatch):
    monkeypatch.setattr(backing_up, "streaming_script", hosts.streaming_script)
    hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), "redis_replication master"]
    hosts.all_facts["redis1"] += ["sessions_in_redis 9", *(f"backup {name}" for name in OWN)]
    for name in FILES:
        (tmp_path / name).touch()

    def run(output, keep):
        hosts.streamed = output.encode()
        site = inventory(app_name="shop", backup_folder=str(tmp_path), keep_backups=keep)
        return backing_up.back_up(BackupHosts(site))

    return run


@pytest.mark.parametrize(
    ("tested", "keep", "removed"), [(True, 2, {OLDEST}), (True, 0, set()), (False, 1, {*OWN})]
)
def test_only_old_backups_of_this_site_go(back_up, hosts, tmp_path, tested, keep, removed):
    said = back_up("sessions 3\n" * tested + SNAPSHOT, keep)
    assert ("recovered 3 sessions" if tested else "Only its format") in said
    assert FILES - {file.name for file in tmp_path.iterdir()} == removed
    assert bool(hosts.given["note_backup"]["untested"]) != tested


@pytest.mark.parametrize("output", ["Redis can't load the backup\n", f"sessions 0\n{SNAPSHOT}"])
def test_hosts_learn_of_a_failure(back_up, hosts, tmp_path, output):
    with pytest.raises(RefusedError):
        back_up(output, 1)
    assert "redis1" in hosts.given["note_backup"]["error"]
    assert {file.name for file in tmp_path.iterdir()} == FILES


def test_backup_is_good_if_its_sessions_had_just_ended(back_up):
    assert "recovered 0 sessions" in back_up(f"sessions 0\nended 9\n{SNAPSHOT}", 0)


def test_backups_that_the_hosts_do_not_know_are_named(back_up, tmp_path):
    (tmp_path / "shop-admin-20240101T000000Z.tar").touch()
    said = back_up(f"sessions 3\n{SNAPSHOT}", 2)
    assert "Other backups that stay: 1, the oldest shop-20250101T000000Z.tar." in said


def test_backup_fails_if_an_old_one_stays(back_up, tmp_path):
    (tmp_path / OLDEST).unlink()
    (tmp_path / OLDEST).mkdir()
    with pytest.raises(RefusedError, match=rf"recovered 3 .* can't remove 1 of 2 .*{OLDEST}"):
        back_up(f"sessions 3\n{SNAPSHOT}", 1)
    assert not (tmp_path / OWN[1]).exists()
