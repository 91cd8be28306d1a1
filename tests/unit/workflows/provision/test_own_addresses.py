"""The addresses that `init` chooses, and the hosts that must have theirs before a deploy."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from session_cluster.commands.init import readiness
from session_cluster.commands.init.checking import choose_addresses
from tests.unit.doubles.examples import cluster, facts, preflight_error
from tests.unit.roles.system.test_addresses import host


def test_addresses_that_are_shared_or_blocked_are_avoided():
    found = {
        name: host(
            "10.0.2.15", "eth0 10.0.2.15/24", f"eth1 10.1.0.{name}/24", f"eth2 10.2.0.{name}/24"
        )
        for name in "12"
    }
    assert choose_addresses(found, {"10.1.0.2"}) == {"1": "10.1.0.1", "2": "10.2.0.2"}


@pytest.mark.parametrize(
    ("public", "private"),
    [("8.8.8.{}", "10.0.0.{}"), ("8.8.8.{}", "100.64.0.{}"), ("2a01:4f8::{}", "10.0.0.{}")],
)
def test_several_hosts_get_their_private_or_vpn_addresses(public, private):
    found = {
        name: host(
            public.format(name), f"eth0 {public.format(name)}/24", f"eth1 {private.format(name)}/24"
        )
        for name in "12"
    }
    assert choose_addresses(found, ()) == {name: private.format(name) for name in "12"}


def test_init_names_the_ways_out_for_hosts_with_only_public_addresses(monkeypatch):
    site = cluster()
    public = tuple(replace(each, address=f"8.8.8.{n}") for n, each in enumerate(site.app, 1))
    monkeypatch.setattr(readiness, "_facts", lambda *_: facts())
    error = next(readiness._network_errors(Mock(cluster=replace(site, every_app=public))))
    assert "8.8.8.1" in error and "VPN" in error and "accept_differences=" in error


@pytest.mark.parametrize(
    ("group", "installed", "stops"),
    [("app", None, True), ("redis", None, True), ("lb", None, True), ("lb", "sum", False)],
)
def test_only_a_running_load_balancer_may_keep_a_translated_address(group, installed, stops):
    site, addresses = cluster(), host("10.0.0.5", "eth0 10.0.0.5/20").addresses
    found = facts(addresses=addresses, lb_installed=installed)
    assert bool(preflight_error(site, getattr(site, group)[0], found, None)) is stops
