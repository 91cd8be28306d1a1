"""When the drill's restore passes, and which backup it tests."""

from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from roles.engine.errors import RefusedError
from session_cluster.commands.backups.archive import Manifest, Snapshot
from session_cluster.commands.backups.restoring import Backup
from session_cluster.commands.drill import restoring
from session_cluster.shared.visits.walk import StepFailedError
from tests.unit.doubles.role import FRESH_HOST

LAST = "shop-20260102T000000Z.tar"


@pytest.fixture
def practise(hosts, tmp_path, monkeypatch):
    snapshot = Snapshot.model_construct(taken=datetime(2026, 1, 2, tzinfo=UTC), restored=9)
    manifest = Manifest(app_name="shop", sessions=snapshot, certificates={})
    backup = Backup(tmp_path / LAST, None, manifest, {})
    monkeypatch.setattr(restoring, "read_backup", lambda settings: backup)
    uploaded = dict.fromkeys(restoring.COUNT_SAVED_SESSIONS_SCRIPT.inputs.split(), "")
    monkeypatch.setattr(restoring, "upload_sessions", lambda *_: uploaded)
    (tmp_path / LAST).touch()

    def run(moved="1 1", saved="9 0", record=(), is_accepted=True, **data):
        hosts.answers |= {"restore_test_session": [moved], "count_saved_sessions": [saved]}
        hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), *record]
        drill = hosts.run("drill", app_name="shop", backup_folder=str(tmp_path), **data)

        def look():
            if not is_accepted:
                raise StepFailedError(1, drill.settings.journey[-1], "", "", False)

        visitor = SimpleNamespace(cookies={"SESSION": "own"}, look=look)
        return restoring.practise_restore(drill, [visitor])

    return run


def test_site_without_backups_restores_only_the_test_session(practise, hosts):
    assert "restored from a new snapshot" in practise()
    assert hosts.given["restore_test_session"]["keys"] == "spring:session:sessions:own"
    assert not {"restore_sessions", "count_saved_sessions"} & hosts.given.keys()


def test_journey_without_a_session_claims_no_restore(practise):
    assert "no session in Redis to restore" in practise(moved="0 0")


@pytest.mark.parametrize("case", [{"backup": LAST}, {"record": [f"backup {LAST}"]}])
def test_given_or_last_backup_is_only_loaded(practise, hosts, case):
    assert practise(**case).endswith(f"{LAST} loads, with 9 sessions as of its time")
    assert "restore_sessions" not in hosts.given


@pytest.mark.parametrize(
    ("case", "error"),
    [
        ({"moved": "1 0"}, "it was not restored"),
        ({"is_accepted": False}, "the app doesn't accept it"),
        ({"record": ["backup_time 1", "backup gone.tar"]}, "has no backup of this site"),
        ({"backup": LAST, "saved": "0 0"}, "should have 9 sessions, but has none"),
    ],
)
def test_drill_fails(practise, case, error):
    with pytest.raises(RefusedError, match=error):
        practise(**case)
