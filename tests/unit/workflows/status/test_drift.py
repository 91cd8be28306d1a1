"""The status and the metrics agree on each kind of drift."""

import pytest

from roles.agent.queries.metrics import MonitoredSite, Sample, samples
from session_cluster.commands.status.rows import status_rows
from session_cluster.shared.cluster.facts import expected_of
from tests.unit.doubles.examples import cluster, host_facts


@pytest.mark.parametrize(
    ("role", "lines", "drift"),
    [
        ("lb", "lb_installed a; lb_loaded a; site_enabled yes", ""),
        ("lb", "lb_installed a; lb_loaded b; site_enabled yes", "nginx' files"),
        ("lb", "lb_installed a; lb_loaded a", "not enabled"),
        ("lb", "lacks_hold yes", "holds requests"),
        ("lb", "certificate YQ==; shown_certificate Yg==; acme_renews yes", "new certificate"),
        ("lb", "backend 1+@01 a:1 sticky active 0; backend 2+@12 b:1 sticky active 0", "a and b"),
        ("lb", "backend 1+@01 a:1 sticky active 0; backend 2+@23 b:1 sticky active 0", ""),
        ("lb", "backend 1+@01 a:1 sticky active 0; backend 2+@01 a:2 clustered draining 9", ""),
        ("lb", "certificate YQ==", "certbot.timer"),
        ("app", "release a; whole a; whole b; firewall_files a; firewall_loaded yes", ""),
        ("app", "release a; whole b", "missing or modified files"),
        ("app", "healthy a; fingerprint b", "its files"),
        ("app", "active yes", "changed since its JVM started"),
        ("app", "old_app 8080 300; adoption done", "before the adoption"),
        ("app", "firewall_files a", "the firewall"),
        ("app", "port_filter_files a", "the firewall"),
        ("redis", "redis a; redis_files a", ""),
        ("redis", "redis a; redis_files b", "Redis' files"),
        ("redis", "redis_service stopped", "caches may take"),
        ("redis", "rotates_passwords yes", "passwords"),
    ],
)
def test_metric_is_set_if_the_status_shows_drift(role, lines, drift):
    site = cluster(tls="acme", server_names=["shop.example"], acme_email="owner@shop.example")
    facts = host_facts(lines.split("; "))
    rows = status_rows(site, {member.name: facts for member in site.members})
    row = next(each for each in rows if each.role == role)
    assert [drift in each for each in row.drift] == ([True] if drift else [])
    expected = expected_of(site, site.member(row.host))
    found = samples(facts.reported, MonitoredSite("shop", "site", role, role, ""), expected)
    assert Sample("drift", bool(drift), role) in found
