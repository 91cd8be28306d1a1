"""During a rotation, every client of a real Redis has a valid password at all times."""

from roles.agent.redis.client import Login, Redis
from roles.agent.redis.configuring import SharedSecrets
from roles.agent.redis_steps import rotate_passwords
from roles.agent.redis_steps.rotate_passwords import RotationOrder, older_connections
from roles.engine.agent import call_of
from roles.redis.password_rotation import RotationStep
from tests.unit.doubles.redis_vms import REDIS

ACCEPT, USE, FORGET = RotationStep
USERS = {"site": "redis_password_file", "default": "redis_admin_password_file"}
SHOP = f"user shop on #{'1' * 64} ~shop:* +@read\n"


def rotate(vm, *steps, begins=True, app_password=""):
    """Return what the steps have printed."""
    host = (vm.paths.redis_layout, vm.paths.redis_app)
    calls = (
        call_of(
            rotate_passwords.main, *host, RotationOrder(step, begins), SharedSecrets(app_password)
        )
        for step in steps
    )
    return [line for call in calls for line in vm.run(*call).lines]


def passwords(vm):
    return {user: vm.file(name).read_text() for user, name in USERS.items()}


def accepts(vm, logins):
    clients = (
        Redis(vm.machine.network, Login(vm.host.endpoint(), *each)) for each in logins.items()
    )
    return [each.attempt("PING") == "PONG" for each in clients]


def test_old_passwords_stay_valid_until_last_step(vms, vm):
    vm.write("redis_users", vm.file("redis_users").read_text() + SHOP)
    vms.deploy()
    old, rights = passwords(vm), vm.ask("ACL", "GETUSER", "site")[4:]
    assert not rotate(vm, ACCEPT)
    assert (
        passwords(vm) == old and accepts(vm, old) == [True, True] and vm.facts().rotates_passwords
    )
    # The second time is as after an interrupted run.
    assert not rotate(vm, USE, USE)
    new = passwords(vm)
    assert not set(new.values()) & set(old.values())
    assert accepts(vm, old) == accepts(vm, new) == [True, True] and vms.check(vm).is_current
    assert not rotate(vm, FORGET)
    assert (accepts(vm, old), accepts(vm, new)) == ([False, False], [True, True])
    assert vms.check(vm).is_current and not vm.restarts() and not vm.facts().rotates_passwords
    assert SHOP in vm.file("redis_users").read_text()
    assert vm.ask("ACL", "GETUSER", "site")[4:] == rights


def test_only_connections_with_old_password_are_closed():
    clients = [("site", 9, "N"), ("site", 60, "N"), ("default", 700, "S"), ("shop", 700, "N")]
    listed = (
        {"id": str(number), "user": user, "age": str(age), "flags": flags}
        for number, (user, age, flags) in enumerate(clients)
    )
    assert older_connections(listed, {"site": 52, "default": 52}) == ["1"]


def test_oldest_password_stays_valid_during_repeated_rotation(vm):
    oldest = passwords(vm)
    assert not rotate(vm, ACCEPT, USE, ACCEPT, USE) and accepts(vm, oldest) == [True, True]
    assert not rotate(vm, FORGET) and accepts(vm, oldest) == [False, False]


def test_replica_uses_password_of_primary(vm):
    assert not rotate(vm, ACCEPT, USE, ACCEPT, USE, begins=False, app_password="anew")
    assert passwords(vm)["site"] == "anew" and accepts(vm, {"site": "anew"}) == [True]


def test_passwords_stay_if_no_rotation_has_started(vms, vm):
    old = passwords(vm)
    assert not rotate(vm, ACCEPT, USE, begins=False)
    assert passwords(vm) == old and vms.check(vm).is_current


def test_stopped_redis_starts_with_new_passwords(vm):
    old = passwords(vm)
    vm.systemd.stop(REDIS)
    assert not rotate(vm, ACCEPT, USE)
    vm.restart()
    assert passwords(vm) != old and accepts(vm, passwords(vm)) == [True, True]


def test_rejection_of_new_passwords_is_reported(vm):
    vm.write("redis_admin_password_file", "of somebody else")
    assert rotate(vm, ACCEPT) == [
        "redis-server rejected its new passwords: NOAUTH Authentication required."
    ]
