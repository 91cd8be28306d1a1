"""The hosts are asked for their facts before pyinfra loads the command's script."""

import pytest

from roles.engine.errors import RefusedError
from session_cluster.early_facts import request_facts
from session_cluster.runs import run_of
from session_cluster.shared.catalog import DEPLOY, ROLLBACK
from tests.unit.doubles.examples import inventory


def test_script_gets_the_facts_that_were_requested_early(hosts):
    site = inventory()
    request_facts(site.state, ROLLBACK)
    assert hosts.given.pop("facts")
    run = run_of(site, ROLLBACK)
    assert all(run.facts(member).system for member in run.members)
    assert not hosts.given


def test_refusal_is_left_to_the_script_and_no_host_is_asked(hosts):
    site = inventory(release="earlier")
    request_facts(site.state, DEPLOY)
    assert not hosts.given
    with pytest.raises(RefusedError, match="release is only for"):
        run_of(site, DEPLOY)
