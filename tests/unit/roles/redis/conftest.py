import pytest

from tests.unit.doubles.redis_vms import redis_vms


@pytest.fixture
def vms(tmp_path):
    with redis_vms(tmp_path) as started:
        yield started


@pytest.fixture
def bare(vms):
    return vms.all[0]


@pytest.fixture
def vm(vms, bare):
    """Return a Redis host after a deploy."""
    vms.deploy()
    return bare
