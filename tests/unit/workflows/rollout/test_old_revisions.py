"""A rollback on a host that has changed, and what failed releases leave there."""

from roles.agent.slots.environment import FALLBACK
from roles.agent.slots.environment_file import Environment
from roles.agent.slots.outdated import PROXIES, SECURE, with_current_network
from tests.unit.workflows.rollout.model import Model


def test_revision_gets_todays_address_proxies_and_protocol():
    old = Environment({"SERVER_ADDRESS": "192.0.2.1", SECURE: "true", PROXIES: "a", "OWN": "old"})
    running = Environment({PROXIES: r"a|b\.c", "OWN": "new"})
    assert with_current_network(old, running, "192.0.2.2").variables == {
        "SERVER_ADDRESS": "192.0.2.2",
        "OWN": "old",
        PROXIES: r"a|b\.c",
    }
    assert with_current_network(old, old, "192.0.2.1") == old
    with_tls = Environment({FALLBACK + SECURE: "true"})
    assert with_current_network(old, with_tls, "192.0.2.1") == old
    assert not with_current_network(with_tls, Environment({"OWN": "new"}), "").variables


def test_failed_releases_do_not_pile_up():
    site = Model({"app1": {}})
    good = site.deploy("sticky")
    failed = [site.deploy("sticky", fails_on=["app1"]) for _ in range(4)]
    host = site.hosts["app1"]
    assert set(host.files.names(host.layout.releases)) == {good, failed[-1]}
