"""lb.sh on a load balancer where nginx accepts the new configuration."""

from fcntl import LOCK_EX, flock

import pytest

from tests.unit.doubles.lb_host import LbHost

RELOAD = "reload nginx"


def test_site_is_loaded_and_debians_default_site_is_removed(host: LbHost) -> None:
    for name in ("first", "second"):
        assert host.load(name).lines == []
        assert host.at_boot() == f"upstream: {name}\nsite: {name}\n"
        assert host.comes_to_run(host.at_boot())
        assert host.loaded() == f"sum of {name}"
        assert host.commands() == [RELOAD]


def test_unchanged_file_keeps_its_modification_time(host: LbHost) -> None:
    # systemd reads all units again if the modification time of one has changed.
    site = host.folder / "sites-available/site"
    host.load("first")
    installed = site.stat().st_mtime_ns
    host.load("first")
    assert site.stat().st_mtime_ns == installed
    host.load("second")
    assert site.stat().st_mtime_ns > installed


def test_only_one_run_at_a_time_can_change_nginx(host: LbHost) -> None:
    assert host.load("before").succeeded
    files = host.files()
    with (host.nginx_state / "step").open("w") as step:
        flock(step, LOCK_EX)
        result = host.load("after", busy_timeout="0")
        assert not result.succeeded and host.files() == files
        assert result.lines == ["another app's run is still changing nginx on this host after 0 s"]
    assert host.load("after").succeeded


@pytest.mark.parametrize("change", ["edited", "serves pages", "not a link"])
def test_modified_default_site_is_kept(host: LbHost, change: str) -> None:
    link, file = host.folder / "sites-enabled/default", host.folder / "sites-available/default"
    if change == "edited":
        file.write_text("a blog\n")
    elif change == "serves pages":
        (host.folder / "html/index.html").write_text("a blog\n")
    else:
        link.unlink()
        link.write_text("a blog\n")
    before = host.at_boot()
    assert host.load("first").lines == []
    assert host.at_boot() == f"upstream: first\n{before}site: first\n"


def test_pages_of_another_web_server_do_not_keep_default_site(host: LbHost) -> None:
    host.stop_nginx()
    (host.folder / "html/index.html").write_text("of another web server\n")
    assert host.load("first").lines == []
    assert host.at_boot() == "upstream: first\nsite: first\n"


def test_stopped_nginx_is_started_and_enabled(host: LbHost) -> None:
    host.stop_nginx()
    assert host.load("first").lines == []
    assert host.commands() == ["restart nginx", "enable --quiet nginx"]
    assert host.comes_to_run(host.at_boot()) and host.loaded() == "sum of first"


@pytest.mark.parametrize(
    "title", ["nginx: worker process", "nginx: worker process is shutting down"]
)
def test_workers_of_another_nginx_are_ignored(host: LbHost, title: str) -> None:
    with host.foreign_worker(title):
        assert host.load("first", reload_timeout="5", drain_timeout="5").lines == []


def test_load_waits_for_open_requests_until_drain_timeout(host: LbHost) -> None:
    assert host.load("long upload").succeeded
    waited = host.load("second", drain_timeout="1")
    assert waited.succeeded
    assert waited.lines == [
        "gave up waiting for requests under way in nginx after 1 s (drain_timeout)"
    ]


def test_nginx_that_does_not_include_sites_is_refused(host: LbHost) -> None:
    # As in nginx.org's package. A deploy would succeed, but visitors would not get the site.
    assert host.load("first").succeeded
    before = host.files()
    (host.folder / "without-sites").touch()
    refused = host.load("second")
    assert not refused.succeeded and "nginx does not read" in refused.lines[0]
    assert f"include {host.folder}/sites-enabled/*;" in refused.lines[0]
    assert host.files() == before


@pytest.mark.parametrize(("length", "is_set"), [(46, False), (47, True)])
def test_bucket_size_is_set_for_long_names(host: LbHost, length: int, is_set: bool) -> None:
    file = host.folder / "conf.d/session-cluster-names.conf"
    assert host.load("first", site=f"    server_name shop.example {'a' * length};\n").succeeded
    assert file.exists() == is_set
    (host.folder / "own.conf").write_text("events {\n}\nserver_names_hash_bucket_size 128;\n")
    assert host.load("second", site=f"    server_name {'a' * length};\n").succeeded
    assert not file.exists()


def test_secret_file_is_accessible_to_its_owner_only(host: LbHost) -> None:
    assert host.load("first", secret="a key\n").succeeded
    file = host.folder / "secrets/site.pem"
    assert file.read_text() == "a key\n"
    assert [path.stat().st_mode & 0o777 for path in (file, file.parent)] == [0o600, 0o700]
