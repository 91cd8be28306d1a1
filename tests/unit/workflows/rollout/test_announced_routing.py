"""All load balancers know a new slot before any of them sends visitors there."""

from unittest.mock import Mock

import pytest

from roles.engine.scripts import ScriptResult
from roles.lb import steps as lb
from roles.lb.backends import Backend
from roles.profile import Profile
from session_cluster.rollout.load_balancers import LoadBalancers
from tests.unit.doubles.examples import facts

BOTH = "announce0 announce1 load0 load1"


@pytest.mark.parametrize(
    ("known", "profile", "failing", "expected"),
    [
        (["a", "a"], "sticky", "", BOTH),
        (["a"], "sticky", "", "load0"),
        (["a", "a"], "clustered", "", "load0 load1"),
        # A run has died between the two reloads.
        (["ab", "a"], "sticky", "", "announce1 load0 load1"),
        (["a", "a"], "sticky", "announce1", "announce0 announce1 withdraw0 withdraw1"),
        (["a", "a"], "sticky", "load0 load1", f"{BOTH} withdraw0 withdraw1"),
        # Sessions may have begun through the first one.
        (["a", "a"], "sticky", "load1", BOTH),
    ],
)
def test_order_of_announcements_and_reloads(monkeypatch, known, profile, failing, expected):
    def backends(ids):
        return tuple(Backend(each, each, Profile(profile)) for each in ids)

    found = {Mock(number=n): facts(backends=backends(ids)) for n, ids in enumerate(known)}
    calls = []

    def call(name, member):
        calls.append(f"{name}{member.number}")
        return ScriptResult(calls[-1] not in failing, [])

    monkeypatch.setattr(lb, "load", lambda _, member, routing: call("load", member))
    monkeypatch.setattr(lb, "announce", lambda _, m, r: call("announce" if r else "withdraw", m))
    monkeypatch.setattr(lb, "fingerprint", lambda *_: "new")
    lbs = LoadBalancers(Mock(lb=list(found)), Mock(facts=found.get), Mock())
    lbs.read()
    problems = lbs.load(lb.Routing(list(found), backends("ab"), Mock()))
    assert " ".join(calls) == expected and bool(problems) == bool(failing)
