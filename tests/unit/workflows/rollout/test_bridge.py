"""Several load balancers switch to new static files by way of a bridge."""

from unittest.mock import Mock

import pytest

from roles.engine.scripts import ScriptResult
from roles.lb import steps as lb
from session_cluster.rollout.load_balancers import LoadBalancers
from tests.unit.doubles.examples import facts


@pytest.mark.parametrize(
    ("served", "versions", "failing", "loads"),
    [
        ("aa", ("a", "b", "a+b"), "", ["a+b", "a+b", "b", "b"]),
        ("aa", ("a", "b", "a+b"), "a+b", ["a+b", "a+b"]),
        ("aa", ("a", "b"), "", ["b", "b"]),
        # One has switched in a run that died, and must not go back.
        ("ab", ("a", "b", "a+b"), "", ["b", "b"]),
    ],
)
def test_none_switches_before_all_have_the_new_assets(
    monkeypatch, served, versions, failing, loads
):
    found = {Mock(): facts(static=version, static_versions=versions) for version in served}
    loaded = []

    def load(role, member, routing):
        loaded.append(routing.static)
        return ScriptResult(routing.static != failing, [])

    monkeypatch.setattr(lb, "load", load)
    monkeypatch.setattr(lb, "fingerprint", lambda role, member, routing: routing.static)
    lbs = LoadBalancers(Mock(lb=list(found)), Mock(facts=found.get), Mock())
    lbs.read()
    routing = lb.Routing(list(found), [], Mock(), static="b")
    # A run may have several routes with the same files.
    problems = lbs.load(routing) or lbs.load(routing)
    assert loaded == loads and bool(problems) == bool(failing)
