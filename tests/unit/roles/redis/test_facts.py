"""The facts about a real Redis: the kit's own, and one that the kit has found."""

import subprocess

import pytest
import trustme

from roles.agent.queries.redis_facts import replication_in
from roles.agent.redis.facts import FoundRedis, FoundReplication
from roles.engine.without_python import RemoteCommands, remote_machine
from roles.redis.files import render_redis_seed, render_redis_tls
from tests.unit.doubles.redis_vms import REDIS

KEYS = ("0b1c", "0d2e", "expires:0b1c", "expirations")


def add_sessions(vm, namespace="spring:session"):
    for key in KEYS:
        vm.ask("HSET", f"{namespace}:sessions:{key}", "maxInactiveInterval", 1800)


def start_existing_redis(vms, vm, *lines):
    own = (f"port {vms.settings['redis_port']}", f"dir {vm.paths.redis_data_folder}", 'save ""')
    vm.write("redis_conf", "\n".join(["bind 127.0.0.1", *own, *lines, ""]))
    vm.write("redis_settings", "")
    vm.restart()


def test_sessions_are_counted_in_the_deployed_namespace_without_their_index_keys(vms, bare):
    assert vms.configure(bare, session_namespace="old:eu", redis_key_prefixes=["a:"]).succeeded
    assert bare.facts().sessions_in_redis == 0
    add_sessions(bare, "old:eu")
    found = bare.facts()
    assert (found.redis_answers, found.sessions_in_redis) == (True, 2)
    assert found.redis_replication == FoundReplication(True, None, False)
    assert found.found_redis is None and not found.found_settings


@pytest.mark.parametrize(
    ("changed", "answers"), [("redis_password_file", False), ("redis_admin_password_file", True)]
)
def test_session_count_is_unknown_if_login_fails(vm, changed, answers):
    vm.write(changed, "another")
    found = vm.facts()
    assert (found.redis_answers, found.sessions_in_redis) == (answers, None)


def test_replica_names_its_primary():
    info = {"role": "slave", "master_host": "2001:db8::22", "master_link_status": "up"}
    assert replication_in(info) == FoundReplication(False, "2001:db8::22", True)


def test_only_a_sentinel_of_the_kit_is_reported(vms, vm):
    port = vms.settings["sentinel_port"]
    vm.write("sentinel_conf", f"port 0\ntls-port {port}\n")
    assert (vm.facts().sentinel_listens, vm.facts().sentinel_primary) == (None, None)
    vm.write("sentinel_password_file", "5e55ion")
    assert (vm.facts().sentinel_listens, vm.facts().sentinel_primary) == (port, "-")


def test_checksum_of_redis_secrets_covers_only_shared_passwords(vm):
    alone = vm.facts().redis_secrets
    vm.write("sentinel_password_file", "5e55ion")
    shared = vm.facts().redis_secrets
    vm.write("redis_admin_password_file", "another")
    assert vm.facts().redis_secrets == shared
    vm.write("redis_password_file", "another")
    assert len({alone, shared, vm.facts().redis_secrets, None}) == 4


@pytest.mark.parametrize("uses_tls", [False, True])
def test_host_without_python_gives_the_same_facts(vms, vm, uses_tls):
    def shell(script):
        return subprocess.check_output(["sh"], input=script, text=True).splitlines()

    add_sessions(vm)
    if uses_tls:
        certificate = trustme.CA().issue_cert("127.0.0.1").private_key_and_cert_chain_pem
        vm.write("redis_certificate", certificate.bytes())
        vm.write("redis_tls_settings", render_redis_tls(vms.group(vm)))
        vm.restart()
    direct = vm.facts()
    vm.machine = remote_machine(RemoteCommands(shell), vm.said.append)._replace(
        systemd=vm.machine.systemd
    )
    remote = vm.facts()
    assert remote.sessions_in_redis == 2 and remote.redis_used_bytes
    assert {**vars(remote), "redis_used_bytes": 0} == {**vars(direct), "redis_used_bytes": 0}


def test_existing_redis_is_reported_with_its_keys_and_clients(vms, bare):
    assert bare.facts().found_redis is None
    start_existing_redis(vms, bare)
    assert bare.facts().found_redis.is_unused
    client = bare.host.redis()
    with client.connected():
        client.require_all([("SET", "a", 1), ("SELECT", 3), ("MSET", "b", 1, "c", 1)])
        assert bare.facts().found_redis == FoundRedis("runs", 3, ("127.0.0.1",))
    bare.write("redis_conf", render_redis_seed())
    assert bare.facts().found_redis is None


def test_existing_redis_is_queried_with_password_from_file(vms, bare):
    bare.write("redis_admin_password_file", "secret")
    start_existing_redis(vms, bare, "requirepass secret")
    assert bare.facts().found_redis.state == "runs"
    bare.file("redis_admin_password_file").unlink()
    assert bare.facts().found_redis == FoundRedis("closed", 0, ())


@pytest.mark.parametrize(("size", "found"), [(200, None), (201, FoundRedis("stopped", 0, ()))])
def test_stopped_redis_is_reported_only_if_it_has_data(vms, bare, size, found):
    start_existing_redis(vms, bare)
    bare.systemd.stop(REDIS)
    (bare.file("redis_data_folder") / "dump.rdb").write_text("x" * size)
    assert bare.facts().found_redis == found


def test_settings_of_another_redis_and_sentinel_are_reported(bare):
    bare.write("redis_conf", "port 7000\n")
    bare.write("sentinel_conf", "sentinel monitor mymaster 127.0.0.1 6379 2\n")
    assert bare.facts().found_settings == (bare.paths.redis_conf,)
    bare.write("redis_conf", render_redis_seed())
    bare.write("sentinel_conf", "sentinel monitor mymaster 10.0.0.5 6379 2\n")
    assert bare.facts().found_settings == (bare.paths.sentinel_conf,)
