"""A server loses its power before each single change of a file that a run makes."""

from itertools import count

import pytest

from tests.unit.workflows.rollout.model import Model


def sites_after_power_cuts(objections, deploys):
    for changes in count():
        site = Model({"app1": objections})
        for _ in range(deploys):
            site.deploy("sticky")
            site.arrive()
        site.cut_power("app1", changes)
        site.deploy("sticky")
        if len(site.history) > deploys:
            assert changes > 40
            return
        yield site


def assert_next_deploy_completes(site):
    new = site.deploy("sticky")
    facts = site.hosts["app1"].facts()
    assert (site.history[-1][0], facts.revision, facts.release) == (new, new, new)
    assert facts.ready and facts.slot("active").is_fresh and facts.fingerprint == facts.healthy


@pytest.mark.parametrize(
    ("objections", "deploys"),
    [({}, 1), pytest.param({}, 2, marks=pytest.mark.thorough), ({"obstacle": "files"}, 1)],
    ids=["blue-green", "into the draining slot", "in place"],
)
def test_server_returns_by_itself_and_the_next_deploy_completes(objections, deploys):
    for site in sites_after_power_cuts(objections, deploys):
        site.wait()
        assert not site.recovering and site.hosts["app1"].facts().ready
        site.arrive()
        assert_next_deploy_completes(site)


def test_first_deploy_can_be_drained_and_repeated():
    for site in sites_after_power_cuts({}, deploys=0):
        site.wait()
        assert site.run(draining="move")
        assert_next_deploy_completes(site)
