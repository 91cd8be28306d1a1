"""lb.sh restores a load balancer's files if nginx can't load the new ones."""

import pytest

from tests.unit.doubles.lb_host import LbHost

pytestmark = pytest.mark.thorough

RELOAD = "reload nginx"
JOURNAL = "the last lines of journalctl -u nginx:"
FIX = "Fix the cause and run the same deploy again."
BIND = "nginx: [emerg] bind() to 0.0.0.0:80 failed"
JOB_FAILED = "so its previous files were restored: Job for nginx.service failed."
# The output of lb.sh for each configuration that nginx can't load.
FAILURES = {
    "nonsense": [
        "nginx rejects the new configuration, so the old one stays: "
        'nginx: [emerg] unknown directive "nonsense"'
    ],
    "no reload": [
        f"nginx could not reload, {JOB_FAILED}",
        JOURNAL,
        "the reload was refused",
        FIX,
    ],
    "port taken": [
        "nginx still runs its old workers 1 s after the reload, so its previous files were "
        "restored: see also the end of /var/log/nginx/error.log",
        JOURNAL,
        "",
        FIX,
    ],
}


@pytest.mark.parametrize("deployed", [None, "before"])
@pytest.mark.parametrize("name", FAILURES)
def test_files_are_restored_if_nginx_does_not_load_them(
    host: LbHost, name: str, deployed: str | None
) -> None:
    if deployed:
        assert host.load(deployed).succeeded
        host.commands()
    before, loaded = host.files(), host.loaded()
    failed = host.load(name, reload_timeout="1")
    assert not failed.succeeded and failed.lines == FAILURES[name]
    assert host.files() == before
    assert host.comes_to_run(host.at_boot())
    reloaded = name != "nonsense"
    assert host.commands() == [RELOAD, RELOAD] * reloaded
    assert host.loaded() == (None if reloaded else loaded)


def test_files_of_an_earlier_adoption_are_restored_if_the_next_one_fails(host: LbHost) -> None:
    assert host.load("earlier", site=f"listen unix:{host.folder}/inner.socket;").succeeded
    host.commands()
    (host.state / "adopted").mkdir()
    (host.state / "adopted/state").write_text("trial 1\n")
    before = host.files()
    assert host.load("nonsense").lines == FAILURES["nonsense"]
    assert host.files() == before
    assert host.comes_to_run(host.at_boot())
    # The first has unloaded them.
    assert host.commands() == [RELOAD, RELOAD]


def test_systemd_reads_restored_units_again(host: LbHost) -> None:
    # systemd compares modification times, and the restored files have their old ones.
    (host.folder / "changed-unit").touch()
    assert not host.load("no reload").succeeded
    assert host.commands() == ["daemon-reload", RELOAD] * 2


def test_nginx_loads_restored_files_after_a_late_reload(host: LbHost) -> None:
    assert host.load("stuck").succeeded
    before = host.files()
    failed = host.load("second", reload_timeout="1")
    assert not failed.succeeded and "nginx still runs its old workers 1 s" in failed.lines[0]
    assert host.files() == before
    assert host.comes_to_run(host.at_boot()) and "stuck" in host.at_boot()
    assert host.loaded() is None


def test_failed_reload_of_restored_files_is_not_reported(host: LbHost) -> None:
    assert host.load("first").succeeded
    before = host.files()
    (host.folder / "deaf").touch()
    failed = host.load("second")
    assert not failed.succeeded and failed.lines == FAILURES["no reload"]
    assert host.files() == before
    assert host.loaded() is None, "it is uncertain which files nginx has loaded"


@pytest.mark.parametrize("deployed", [None, "before"])
def test_files_are_restored_if_nginx_cannot_start(host: LbHost, deployed: str | None) -> None:
    if deployed:
        assert host.load(deployed).succeeded
    host.stop_nginx()
    host.commands()
    before = host.files()
    failed = host.load("port taken")
    assert not failed.succeeded
    assert failed.lines == [f"nginx could not start, {JOB_FAILED}", JOURNAL, BIND, FIX]
    assert host.files() == before
    assert host.commands() == ["restart nginx"]
    assert host.loaded() is None


def test_files_are_restored_if_one_cannot_be_written(host: LbHost) -> None:
    assert host.load("first").succeeded
    before = host.files()
    (host.folder / "sites-available/site.new").mkdir()
    failed = host.run("second")
    assert failed.returncode != 0 and "site.new: Is a directory" in failed.stderr
    assert host.files() == before
    assert host.loaded() == "sum of first"


def test_removed_file_is_restored_if_nginx_rejects_configuration(host: LbHost) -> None:
    default_server = host.folder / "conf.d/session-cluster-default-80.conf"
    assert host.load("first", strangers="answered\n").succeeded
    assert default_server.read_text() == "answered\n"
    assert not host.load("nonsense", strangers="").succeeded
    assert default_server.read_text() == "answered\n"
    assert host.load("second", strangers="").succeeded
    assert not default_server.exists()
