from contextlib import ExitStack

import pytest

from session_cluster.commands.check.redis import local_redis
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.rehearsing_site import RehearsingSite


@pytest.fixture
def site(hosts, tmp_path, monkeypatch):
    with local_redis(cluster().settings, tmp_path) as redis, ExitStack() as stack:
        yield RehearsingSite(hosts, redis, tmp_path, monkeypatch, stack)
