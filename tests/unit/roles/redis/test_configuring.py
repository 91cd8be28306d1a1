"""The agent restarts a real Redis only if its check has announced that."""

import pytest

from roles.agent.machine.files import Files
from roles.agent.redis.client import RejectedError
from roles.agent.redis.configuring import changes_at_runtime
from roles.redis import desired
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.redis_vms import REDIS

OTHER_USERS = [f"user {name} on #{'1' * 64} ~{name}:* +@read" for name in ("shop", "site-two")]


def delete(name):
    return lambda vm: vm.file(name).unlink()


def edit(vm, old, new):
    text = vm.file("redis_settings").read_text()
    assert old in text
    vm.write("redis_settings", text.replace(old, new))


def edit_and_restart(vm):
    edit(vm, "timeout 0", "timeout 9")
    vm.restart()


def start_as_packaged(vms, vm):
    """Start a Redis that the kit didn't set up, with a key that is only in memory."""
    folder, port = vm.paths.redis_data_folder, vms.settings["redis_port"]
    vm.write("redis_conf", f'port {port}\nbind 127.0.0.1\nsave ""\ndir {folder}\n')
    vm.write("redis_settings", "")
    vm.restart()
    vm.ask("SET", "theirs", "1")


def test_first_start_is_not_announced_as_restart(vms, bare, tmp_path):
    checked = vms.check(bare)
    assert not (checked.is_current or checked.reasons_to_restart or Files().tree(str(tmp_path)))
    assert vms.configure(bare).lines == [] and bare.restarts() == 1
    assert vms.check(bare).is_current


@pytest.mark.parametrize(
    ("manual_change", "settings"),
    [
        (id, {"redis_memory_percent": 10}),
        (id, {"redis_key_prefixes": ["cache:", "locks:"]}),
        (delete("redis_password_file"), {}),
        (delete("redis_loaded"), {}),
        (delete("redis_unit_options"), {}),
        (lambda vm: edit(vm, "appendonlydir", "other"), {}),
        (edit_and_restart, {}),
    ],
    ids=["memory", "rights", "password", "record", "unit", "file only", "directive"],
)
def test_changes_that_redis_accepts_at_runtime_need_no_restart(vms, vm, manual_change, settings):
    manual_change(vm)
    checked = vms.check(vm, **settings)
    assert not (checked.is_current or checked.reasons_to_restart)
    applied = vms.configure(vm, **settings)
    assert (applied.succeeded, applied.lines, vm.restarts()) == (True, [], 0)
    assert vms.check(vm, **settings).is_current and vm.ask("CONFIG", "GET", "timeout")[1] == "0"


def test_restart_is_announced_with_its_reasons_and_keeps_the_keys(vms, vm):
    edit(vm, f"logfile {vm.paths.redis_log}", 'logfile ""')
    vm.restart()
    vm.ask("SET", "session", "1")
    old, new = vms.settings["redis_port"], unused_port()
    reasons = (f"logfile from nothing to {vm.paths.redis_log}", f"port from {old} to {new}")
    checked = vms.check(vm, redis_port=new)
    assert (checked.reasons_to_restart, checked.keys) == (reasons, 1) and checked.size
    applied = vms.configure(vm, redis_port=new)
    assert applied.lines == [f"Redis is restarted: {reason}" for reason in reasons]
    assert vms.check(vm, redis_port=new).is_current and vm.ask("GET", "session") == "1"


def test_redis_is_restarted_if_administrator_cannot_log_in(vms, vm):
    vm.file("redis_admin_password_file").unlink()
    reason = f"can't log in with the password in {vm.paths.redis_admin_password_file}"
    assert vms.check(vm).reasons_to_restart == (reason,)
    assert vms.configure(vm).lines == [f"Redis is restarted: {reason}"]
    assert vm.restarts() == 1 and vms.check(vm).is_current


def test_existing_redis_saves_its_keys_before_it_restarts_to_load_the_users(vms, bare):
    start_as_packaged(vms, bare)
    assert vms.check(bare).reasons_to_restart[0].startswith("aclfile from nothing to ")
    assert vms.configure(bare).succeeded and bare.restarts() == 1
    assert bare.ask("GET", "theirs") == "1"


def test_redis_is_not_restarted_if_it_cannot_save_its_data(vms, bare):
    start_as_packaged(vms, bare)
    bare.ask("ACL", "SETUSER", "default", "-config|set")
    before = bare.file("redis_conf").read_text()
    assert vms.configure(bare).lines == [
        "Redis can't write its append-only file, so it is not restarted: see its log"
    ]
    assert not bare.restarts() and bare.file("redis_conf").read_text() == before


def test_users_of_other_apps_do_not_change(vms, vm):
    vm.write("redis_users", "\n".join([*OTHER_USERS, vm.file("redis_users").read_text()]))
    vm.write("redis_password_file", "another")
    assert vms.configure(vm).succeeded and not vm.restarts()
    lines = vm.file("redis_users").read_text().splitlines()
    assert [line for line in lines if line.split()[1] not in ("default", "site")] == OTHER_USERS
    assert vm.facts().redis_answers


def test_start_of_stopped_redis_is_not_announced_as_restart(vms, vm):
    vm.systemd.stop(REDIS)
    port = unused_port()
    assert not vms.check(vm, redis_port=port).reasons_to_restart
    assert vms.configure(vm, redis_port=port).lines == [] and vm.restarts() == 1


def test_setting_that_redis_rejects_causes_no_restart(vms, vm):
    vm.ask("ACL", "SETUSER", "default", "-config|set")
    (line,) = vms.configure(vm, redis_memory_percent=10).lines
    assert line.startswith("Redis rejected maxmemory ") and "systemctl restart redis-server" in line
    assert not vm.restarts() and not vms.check(vm, redis_memory_percent=10).is_current
    vm.restart()
    assert vms.configure(vm, redis_memory_percent=10).lines == []


def test_rights_that_redis_rejects_fail_the_step(vms, vm, monkeypatch):
    monkeypatch.setattr(desired, "redis_rights", lambda *_: "+nonsense")
    applied = vms.configure(vm)
    assert not applied.succeeded and applied.lines[0].startswith("Redis rejected the users in ")


def test_service_restarts_only_if_it_has_changed_or_stopped(vms, vm):
    unit = vm.paths.redis_service_unit
    installed = vm.facts().redis_service
    assert vms.configure(vm).succeeded and not vm.restarts(unit)
    vm.write("redis_program", "of an earlier version")
    vm.write("earlier_redis_paths", "")
    assert vm.facts().redis_service != installed
    assert vms.configure(vm).succeeded and vm.restarts(unit) == 1
    assert vm.facts().redis_service == installed and not vm.file("earlier_redis_paths").exists()
    vm.systemd.stop(unit)
    assert vm.facts().redis_service == "stopped"
    assert vms.configure(vm).succeeded and vm.restarts(unit) == 2


@pytest.mark.parametrize(("replicas", "is_required"), [("0", False), ("1", True)])
def test_primary_requires_replicas_only_once_it_has_them(replicas, is_required):
    replication = {"role": "master", "connected_slaves": replicas}
    assert bool(changes_at_runtime({}, {"min-replicas-to-write": "1"}, replication)) == is_required


def test_client_keeps_any_bytes_and_raises_redis_errors(vm):
    value = "a\r\n\0\udcff" * 100_000
    vm.ask("SET", value[:5], value)
    assert vm.ask("MGET", value[:5], "missing") == [value, None]
    with pytest.raises(RejectedError, match=r"^WRONGTYPE"):
        vm.ask("HGET", value[:5], "field")
