"""Test visitors reach the app through a real nginx, over the load balancer's SSH connection."""

import os
from dataclasses import replace
from pathlib import Path

import pytest
import trustme

from roles.lb.paths import LbPaths
from session_cluster.shared.visits import through_nginx
from session_cluster.shared.visits.through_nginx import VisitsThroughNginx
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.loopback_site import edge

WITH_PREFIX = "server { listen PORT; location /api/ { proxy_pass http://image-studio/; } }"


@pytest.fixture
def visit(monkeypatch):
    hosts = AnsweringHosts(monkeypatch)
    monkeypatch.setattr(through_nginx, "transport_of", lambda host: hosts.transport)

    def visit(site, slot_id=""):
        run = hosts.run(journey=[{"get": "/cart"}])
        run.settings = run.settings.model_copy(update=dict(site.settings))
        run.cluster = replace(run.cluster, settings=run.settings)
        visits = VisitsThroughNginx(run, run.cluster.lb[0], run.cluster.app[0], slot_id=slot_id)
        visitor = visits.visitor(visits.port, 10, run.settings.journey)
        with visitor.client:
            visitor.arrive()
        return [app.begun["GET /cart"] for app in site.apps]

    return visit


def test_visitor_speaks_tls_after_the_proxy_protocol(visit, tmp_path):
    pem = str(tmp_path / "certificate.pem")
    trustme.CA().issue_cert("shop.example").private_key_and_cert_chain_pem.write_to_path(pem)
    (tmp_path / Path(LbPaths.ticket_key).name).write_bytes(os.urandom(80))
    tls = {"tls": "files", "https_port": unused_port()}
    tls |= dict.fromkeys(("tls_certificate", "tls_key"), f"host:{pem}")
    proxied = {"proxy_protocol": True, "trusted_proxies": ["127.0.0.2"]}
    with edge(tmp_path, server_names=["shop.example"], **tls, **proxied) as site:
        assert sum(visit(site)) == 1


def test_visitor_uses_the_prefix_of_nginx_site(visit, tmp_path):
    with edge(tmp_path, own=WITH_PREFIX) as site:
        assert sum(visit(site)) == 1


def test_visitors_of_one_address_reach_each_sticky_server(visit, tmp_path):
    with edge(tmp_path) as site:
        site.load({}, {})
        assert visit(site, "0000000002") == [0, 1]
        assert visit(site, "0000000001") == [1, 1]
