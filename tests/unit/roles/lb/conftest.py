"""Fixtures for the tests of scripts on load balancers."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.unit.doubles.lb_host import LbHost


@pytest.fixture
def host(tmp_path: Path) -> Iterator[LbHost]:
    """Yield a load balancer with a running nginx."""
    prepared = LbHost(tmp_path)
    prepared.start_nginx()
    yield prepared
    prepared.stop_nginx()
