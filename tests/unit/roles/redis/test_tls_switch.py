"""The agent opens the ports of a real Redis that its apps need, and closes the others."""

import pytest
import trustme

from roles.agent.machine.connections import Endpoint
from roles.agent.redis_steps import switch_tls
from roles.agent.redis_steps.switch_tls import BOTH, PLAIN_ONLY, TLS_ONLY, DesiredTls
from roles.engine.agent import call_of
from roles.engine.installed_files import encoded
from roles.redis.files import render_redis_tls
from tests.unit.doubles.redis_vms import SENTINEL

CA = trustme.CA()
CERTIFICATE = CA.issue_cert("127.0.0.1").private_key_and_cert_chain_pem.bytes().decode()


@pytest.fixture
def switch(vms, bare):
    def run(protocols, app="site", wants_tls=True, **changes):
        settings = render_redis_tls(vms.group(bare)) if wants_tls else ""
        port = vms.settings["redis_port"]
        desired = DesiredTls(protocols, port, False, settings, CERTIFICATE, "", "")
        inputs = (bare.paths.redis_layout, bare.paths.redis_app, desired._replace(**changes))
        bare.paths = type(bare.paths)(app)
        return bare.run(*call_of(switch_tls.main, *inputs))

    return run


def answers(vms, uses_tls, trusted=""):
    port = vms.settings["redis_tls_port" if uses_tls else "redis_port"]
    return bool(vms.all[0].host.as_admin(Endpoint("127.0.0.1", port, uses_tls, trusted)).info())


def open_ports(vms):
    return answers(vms, uses_tls=False), answers(vms, uses_tls=True)


def test_tls_is_switched_on_and_off_without_a_restart(vms, vm, switch):
    assert switch(BOTH).succeeded and open_ports(vms) == (True, True)
    assert switch(TLS_ONLY).succeeded and open_ports(vms) == (False, True)
    assert vm.facts().redis_tls.protocols == TLS_ONLY and vms.check(vm).is_current
    assert b"PRIVATE" not in vm.facts().redis_tls.chain
    assert switch(BOTH, wants_tls=False).succeeded and open_ports(vms) == (True, True)
    assert switch(PLAIN_ONLY, wants_tls=False).succeeded and open_ports(vms) == (True, False)
    assert not vm.restarts() and not vm.file("redis_tls").exists()


def test_client_verifies_the_certificate_also_against_a_ca_on_one_line(vms, vm, switch):
    switch(BOTH)
    own, other = (each.cert_pem.bytes().decode().replace("\n", "") for each in (CA, trustme.CA()))
    assert answers(vms, True, trusted=own) and not answers(vms, True, trusted=other)


def test_protocols_that_other_app_needs_stay_enabled(vms, vm, switch):
    vm.write("redis_users", vm.file("redis_users").read_text() + "user shop on\n")
    assert switch(TLS_ONLY).succeeded and open_ports(vms) == (True, True)
    assert switch(TLS_ONLY, "shop").succeeded and open_ports(vms) == (False, True)
    assert switch(PLAIN_ONLY, "shop", wants_tls=False).succeeded and open_ports(vms) == (True, True)


def test_rejected_change_leaves_redis_as_it_was_and_starts_again(vms, vm, switch):
    refused = switch(TLS_ONLY, supplied_certificate="no certificate")
    assert refused.lines[0].startswith("Redis rejected tls-port ")
    assert open_ports(vms) == (True, False) and vm.facts().redis_tls.protocols == "changing"
    assert switch(TLS_ONLY).succeeded and open_ports(vms) == (False, True)


def test_new_replica_gets_ca_and_reads_files_when_it_starts(bare, switch):
    renewal = encoded({bare.paths.redis_renewal_script: "renews\n"})
    own = {"supplied_certificate": "", "renewal_lines": renewal, "ca": "key\ncertificate"}
    assert switch(TLS_ONLY, replicates=True, **own).succeeded
    assert bare.file("redis_ca").read_text() == "key\ncertificate\n"
    assert bare.file("redis_ca").stat().st_mode & 0o777 == 0o600
    assert bare.file("redis_only_tls").read_text() == "port 0\n"
    assert f"start {bare.paths.redis_renewal}.service" in bare.systemd.calls


def test_only_another_certificate_restarts_sentinel(bare, switch):
    bare.systemd.start(SENTINEL)
    for certificate in ("first", "first", "second"):
        switch(BOTH, supplied_certificate=certificate)
    assert bare.restarts(SENTINEL) == 2
    assert bare.file("redis_certificate").stat().st_mode & 0o777 == 0o640
