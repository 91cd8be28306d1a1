"""The time limit for nginx's old workers on a load balancer with several sites."""

import pytest

from tests.unit.doubles.lb_host import LbHost

pytestmark = pytest.mark.thorough


def limit(host: LbHost) -> str | None:
    """Return the directive with the kit's time limit; None if the kit has set none."""
    file = host.folder / "modules-enabled/90-session-cluster.conf"
    lines = file.read_text().splitlines() if file.exists() else []
    return lines[-1] if lines else None


def limit_of_site(seconds: int) -> str:
    return f"# Old workers: {seconds} s\n"


def test_longest_limit_of_all_sites_applies(host: LbHost) -> None:
    assert host.load("first", site=limit_of_site(30)).succeeded
    assert limit(host) == "worker_shutdown_timeout 30s;"
    (host.folder / "sites-enabled/another").write_text(limit_of_site(40))
    assert host.load("second", site=limit_of_site(30)).succeeded
    assert limit(host) == "worker_shutdown_timeout 40s;"
    assert host.load("third", site=limit_of_site(50)).succeeded
    assert limit(host) == "worker_shutdown_timeout 50s;"


@pytest.mark.parametrize("file", ["own.conf", "modules-enabled/10-own.conf"])
def test_existing_limit_of_operator_is_kept(host: LbHost, file: str) -> None:
    own = host.folder / file
    own.parent.mkdir(exist_ok=True)
    before = own.read_text() if own.exists() else ""
    assert host.load("first", site=limit_of_site(30)).succeeded
    own.write_text(f"worker_shutdown_timeout 5m;\n{before}")
    assert host.load("second", site=limit_of_site(30)).succeeded
    assert limit(host) is None and "5m" in own.read_text()
    own.write_text(f"# worker_shutdown_timeout 5m;\n{before}")
    assert host.load("third", site=limit_of_site(30)).succeeded
    assert limit(host) == "worker_shutdown_timeout 30s;"
