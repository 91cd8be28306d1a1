"""When nginx offers buffering to the app, and what it then writes to its disk.

tests/apps/test_buffering.py tests which responses the library wants buffered.
"""

import json
import re
import subprocess
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from shutil import which
from types import SimpleNamespace

import pytest

from roles.agent.access_log.requests import requests_after
from roles.agent.hold.disk import is_nearly_full, update_full_disk_marker
from roles.agent.machine.files import Files
from roles.lb.facts import LbFacts
from roles.lb.nginx_features import host_nginx
from tests.unit.doubles.edge_app import LETS_GO_WITHIN_SECONDS, OFFER, PART
from tests.unit.doubles.hold_service import hold_service
from tests.unit.doubles.loopback_nginx import reload_nginx, wait_until
from tests.unit.doubles.loopback_site import HERE, edge, visitor
from tests.unit.doubles.role import role_facts
from tests.unit.roles.lb.test_own_site_needs import APP, server

pytestmark = pytest.mark.thorough

GB = 2**30
OLD_NGINX = replace(HERE, buffers_safely=False)
# Much more than the sockets' buffers hold.
PARTS = 1000
with_either_site = pytest.mark.parametrize(
    "own", ["", server(f"location / {{ {APP} }}")], ids=["the kit's site", "nginx_site"]
)


@contextmanager
def unread_download(site):
    """Start a large download, and check its length when the block ends."""
    with visitor(site) as client, client.stream("GET", f"/parts?{PARTS}") as response:
        yield site.apps[0]
        assert sum(map(len, response.iter_bytes())) == PARTS * len(PART)


def bytes_on_disk(site):
    """Return the total size of nginx's temporary files, which are open but have no name."""
    master = (site.folder / "nginx.pid").read_text().strip()
    total = 0
    for worker in Path(f"/proc/{master}/task/{master}/children").read_text().split():
        for file in Path(f"/proc/{worker}/fd").iterdir():
            with suppress(FileNotFoundError):
                if file.readlink().is_relative_to(site.folder / "proxy"):
                    total += file.stat().st_size
    return total


def offer(site):
    """Return the offer that the app gets, although the visitor has sent another one."""
    with visitor(site) as client:
        return client.get("/", headers={OFFER: "1"}).json().get(OFFER)


@with_either_site
def test_app_finishes_a_download_before_the_visitor_reads_it(tmp_path, own):
    with edge(tmp_path, down=("app2",), own=own) as site, unread_download(site) as app:
        assert app.has_sent.wait(LETS_GO_WITHIN_SECONDS)
        assert 0 < bytes_on_disk(site) <= PARTS * len(PART)


def test_slow_download_does_not_count_as_a_wait(tmp_path):
    with edge(tmp_path, down=("app2",)) as site:
        with unread_download(site) as app:
            assert app.has_sent.wait(LETS_GO_WITHIN_SECONDS)
        (entry,) = site.log(1)
    (request,) = requests_after(0, [json.dumps(entry, separators=(",", ":")).encode()])
    after_header = float(entry["upstream_seconds"]) - float(entry["upstream_header_seconds"])
    assert request.wait_seconds == entry["header_seconds"] < request.seconds - after_header


@with_either_site
def test_response_takes_no_more_disk_space_than_the_limit(tmp_path, own, monkeypatch):
    limit = 2**20
    monkeypatch.setattr("roles.lb.site.BUFFER_LIMIT", limit)
    with edge(tmp_path, down=("app2",), own=own) as site, unread_download(site) as app:
        assert offer(site) == [str(limit)]
        assert app.held_up.wait(LETS_GO_WITHIN_SECONDS)
        # nginx checks the limit before each write of a few buffers.
        assert 0 < bytes_on_disk(site) <= limit + 3 * len(PART)


@with_either_site
def test_old_nginx_reads_at_the_speed_of_the_visitor(tmp_path, own):
    with (
        edge(tmp_path, on=OLD_NGINX, down=("app2",), own=own) as site,
        unread_download(site) as app,
    ):
        assert offer(site) is None
        assert app.held_up.wait(LETS_GO_WITHIN_SECONDS)
        assert bytes_on_disk(site) == 0


@with_either_site
def test_buffering_is_not_offered_while_the_disk_is_nearly_full(tmp_path, own):
    with edge(tmp_path, own=own) as site:
        assert offer(site)
        (tmp_path / "disk-is-full").touch()
        assert offer(site) is None


@pytest.mark.parametrize("choice", ["on", "off"])
def test_buffering_is_not_offered_if_the_operator_has_chosen(tmp_path, choice):
    with edge(
        tmp_path, own=server(f"proxy_buffering {choice};", f"location / {{ {APP} }}")
    ) as site:
        assert offer(site) is None


def test_operators_limit_for_temporary_files_is_kept(tmp_path):
    own = server("proxy_max_temp_file_size 0;", f"location / {{ {APP} }}")
    with edge(tmp_path, down=("app2",), own=own) as site, unread_download(site) as app:
        assert app.held_up.wait(LETS_GO_WITHIN_SECONDS)
        assert bytes_on_disk(site) == 0


def test_reload_truncates_nothing_with_this_machines_nginx(tmp_path):
    command = [which("nginx") or "/usr/sbin/nginx", "-v"]
    version = re.search(r"/([\d.]+)", subprocess.run(command, capture_output=True).stderr.decode())
    nginx = host_nginx(role_facts(LbFacts, nginx_version=version[1], ipv6=False))
    with (
        edge(tmp_path, on=nginx, down=("app2",)) as site,
        visitor(site) as client,
        client.stream("GET", "/paused") as response,
    ):
        pieces = response.iter_bytes()
        first = next(pieces)
        reload_nginx(tmp_path)
        site.apps[0].let_go.set()
        assert first + b"".join(pieces) == 2 * PART


@pytest.mark.parametrize(
    ("total", "free", "is_full"),
    [(10, 1.9, True), (10, 2, False), (100, 9, True), (100, 11, False)],
)
def test_disk_is_nearly_full_below_2_gb_or_a_tenth(total, free, is_full):
    assert is_nearly_full(total * GB, free * GB) is is_full


def test_marker_follows_the_free_space(tmp_path, monkeypatch):
    marker = tmp_path / "disk-is-full"
    for free, is_full in ((GB, True), (GB, True), (5 * GB, False)):
        disks = {str(tmp_path): SimpleNamespace(total=10 * GB, free=free)}
        monkeypatch.setattr("shutil.disk_usage", disks.get)
        update_full_disk_marker(Files(), f"{tmp_path}/missing/proxy", str(marker))
        assert marker.exists() is is_full


def test_hold_service_marks_a_full_disk(tmp_path):
    # This file system has no free space.
    (tmp_path / "proxy").symlink_to("/proc")
    with hold_service(tmp_path):
        wait_until((tmp_path / "disk-is-full").exists)
