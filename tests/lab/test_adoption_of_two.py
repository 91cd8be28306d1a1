"""Two hand-made servers behind ip_hash, one in a unit and one with nohup; in this order."""

import re

import pytest

from lab.light import JAVA, JOURNEY, light_jar
from lab.topology import Topology
from tests.lab import releases
from tests.lab.agreement import NO_LOSS
from tests.lab.by_hand import HOME, start_app, start_nginx
from tests.lab.moving import APP, Move
from tests.lab.rig import WORKER, Rig, wait_until
from tests.lab.slow_reloads import slow_reloads

pytestmark = pytest.mark.light
COMMAND = (
    "/usr/bin/env SERVER_ADDRESS=0.0.0.0 SERVER_PORT=8080 SERVER_SERVLET_SESSION_TIMEOUT=30m"
    f" {JAVA} -jar {HOME}/shop.jar"
)
SERVERS = ("app1", "app2")


@pytest.fixture(scope="module")
def move(tmp_path_factory):
    two = Topology(f"session-adoption-two{WORKER}", "bookworm", {"app": 2}, light=True)
    with Rig(two).running() as rig:
        # The unit's main process is only a wrapper.
        start_app(rig, "app1", light_jar(two), f"/bin/sh -c '{COMMAND} 2>&1 | tee shop.out'")
        start_app(rig, "app2", light_jar(two), COMMAND, by="nohup")
        # Not in the inventory's order, which ip_hash depends on.
        start_nginx(rig, "app1", (f"{rig.address('app2')}:8080", "127.0.0.1:8080"))
        yield Move.of(rig, tmp_path_factory.mktemp("site"))


@pytest.fixture
def unchanged(move):
    before = move.old_files(), move.answers()
    yield
    assert (move.old_files(), move.answers()) == before
    assert all(map(move.runs_old_app, SERVERS)) and not any(map(move.runs_slots, SERVERS))


def test_plain_init_offers_the_adoption(move, tmp_path):
    plain = Move.of(move.rig, tmp_path)
    options = (f"--jar={light_jar(move.rig.topology)}", "--name=shop")
    output = plain.init_in_terminal(options, agrees_to="Do that instead?")
    assert "already serves shop.jar" in output
    assert "adopt_apps" in (tmp_path / "group_data/production.py").read_text()


def test_init_finds_both_servers(move):
    output = move.init("--adopt")
    assert "Found shop.jar (process " in output and "Found shop.jar (shop.service)" in output
    assert "differs from" in output and "SHOP_MAIL_KEY" in output
    move.add_settings(
        f"java_command = {JAVA!r}", f"journey = {JOURNEY}", 'firewall = "auto"', "watch_seconds = 3"
    )


def test_release_that_fails_its_watch_gives_way_to_the_old_site(move, unchanged, tmp_path):
    faulty = releases.light_with_fault(tmp_path / "faulty.jar", "500")
    with move.visitors(), move.requesting("/news"):
        output = move.run("deploy", faulty, "watch_seconds=120", exit_code=1)
    assert "watch: " in output and "The old site serves as before." in output


def test_hosts_bring_the_old_site_back_if_the_run_is_killed(move, unchanged):
    with move.visitors():
        move.kill_deploy_at("- Watch the release", "watch_seconds=120")
        assert "shop\n" not in move.rig.run("app1", "ls /etc/nginx/sites-enabled")
        wait_until(lambda: not any(map(move.runs_slots, SERVERS)))


def test_old_site_comes_back_if_the_host_reboots_during_the_trial(move, unchanged):
    move.kill_deploy_at("- Watch the release", "watch_seconds=120")
    move.rig.container("app1").restart()
    adopted = f"ls /var/lib/session-cluster/{APP}/adopted"
    wait_until(lambda: "state" not in move.rig.run("app1", adopted).split())
    wait_until(lambda: not any(map(move.runs_slots, SERVERS)))


def test_app_that_the_kit_cannot_stop_is_replaced_in_nginx_only(move, unchanged):
    with move.requesting("/note") as statuses:
        output = move.run("deploy", "adopt_apps=[]", "firewall=off")
        assert "an unknown number in the old app" in output and NO_LOSS not in output
        assert all(map(move.runs_old_app, SERVERS)) and all(map(move.runs_slots, SERVERS))
        move.run("rollback", "release=original", "adopt_apps=[]")
    assert set(statuses) == {200}


def test_sessions_in_memory_drain_through_further_releases_and_the_switch(move):
    rig, answers = move.rig, move.answers()
    with move.visitors() as visitors:
        # nginx still has the last test's routing, which doesn't know the old apps.
        with slow_reloads(rig, "app1"), move.rereading("my note") as notes:
            output = move.run("deploy")
        assert set(notes) == {"my note"}, notes
        assert NO_LOSS in output and "New firewall on " in output
        assert move.answers() == answers
        visitors.join()
        assert "adopted" in move.run("status")
        move.run("verify")
        assert "and shop.service on app1, whatever" in move.run(
            "deploy", "release_label=next", "restarts=in_place"
        )
        inventory = move.kit.folder / "production.py"
        inventory.write_text(inventory.read_text() + 'redis = ["app1"]\n')
        move.run("deploy", "release_label=next", "session_profile=clustered")
        visitors.join()
        move.run("verify", "session_profile=clustered")
    for host in SERVERS:
        process = rig.slots(host, APP)["active"]["process"]
        assert rig.run(host, f"stat -c %U /proc/{process}; readlink /proc/{process}/cwd") == (
            f"admin\n{HOME}\n"
        )


def test_drain_stops_the_old_apps_and_the_way_back_starts_them(move):
    output = move.run("drain", "session_profile=clustered", "allow_session_loss=true")
    assert re.search(r"at least \d+ ended", output)
    assert not any(map(move.runs_old_app, SERVERS))
    move.run("rollback", "release=original")
    assert all(map(move.runs_old_app, SERVERS)) and not any(map(move.runs_slots, SERVERS))
    started = "cat /proc/$(pgrep -u admin -f shop.jar)/environ"
    assert "SHOP_MAIL_KEY=only-in-the-shell" in move.rig.run("app2", started)


def test_requests_wait_if_both_apps_cannot_run(move, unchanged, tmp_path):
    broken = releases.light_that_answers_500(tmp_path / "broken.jar")
    with move.requesting("/note") as statuses:
        output = move.run("deploy", broken, "restarts=in_place", "smoke_timeout=2", exit_code=1)
    assert "Requests wait for that start" in output and "an unknown number in " in output
    assert set(statuses) == {200}


def test_old_app_stops_by_itself_when_its_visitors_have_left(move):
    move.run("deploy", "session_timeout=5s")
    wait_until(lambda: not any(map(move.runs_old_app, SERVERS)))
    assert "200" in move.answers().split(", ")[3]
    move.run("deploy", "session_timeout=5s")
    assert "adopted" not in move.rig.run("app1", f"cat /etc/nginx/conf.d/{APP}-upstream.conf")
