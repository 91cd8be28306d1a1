"""Two hand-made servers behind ip_hash, one in a unit and one with nohup, keep sessions in memory.

Their adoption first goes wrong in three ways, and each time the old site comes back. Then it
succeeds, and the old apps drain through further releases. After the way back, the site is adopted
for good, and the old apps stop when their visitors have left.
"""

import pytest

from lab.light import JAVA, light_jar
from lab.topology import Topology
from session_cluster.rollout.plan.losses import ENDS_SESSIONS
from tests.lab import releases
from tests.lab.agreement import NO_LOSS
from tests.lab.by_hand import HOME, start_app, start_nginx
from tests.lab.moving import APP, SITE, Move
from tests.lab.rig import Rig, wait_until
from tests.lab.slow_reloads import slow_reloads

pytestmark = pytest.mark.sweep
COMMAND = (
    "/usr/bin/env SERVER_ADDRESS=0.0.0.0 SERVER_PORT=8080 SERVER_SERVLET_SESSION_TIMEOUT=30m"
    f" {JAVA} -jar {HOME}/shop.jar"
)
SERVERS = ("app1", "app2")
ALLOW_LOSS = "allow_session_loss=true"
LONG_WATCH = "watch_seconds=120"
CLUSTERED = "session_profile=clustered"


@pytest.fixture(scope="module")
def rig():
    with Rig(Topology("sweep-adoption", "bookworm", {"app": 2}, light=True)).running() as rig:
        yield rig


@pytest.fixture
def shop(rig):
    return Move.kept_with(rig)


@pytest.fixture
def old_site_comes_back(shop):
    before = shop.old_files(), shop.answers()
    yield
    assert (shop.old_files(), shop.answers()) == before
    assert all(map(shop.runs_old_app, SERVERS)) and not any(map(shop.runs_slots, SERVERS))


def test_site_is_set_up_by_hand(rig):
    jar = light_jar(rig.topology)
    # The unit's main process is only a wrapper.
    start_app(rig, "app1", jar, f"/bin/sh -c '{COMMAND} 2>&1 | tee shop.out'")
    start_app(rig, "app2", jar, COMMAND, by="nohup")
    # Not in the inventory's order, which ip_hash depends on.
    start_nginx(rig, "app1", (f"{rig.address('app2')}:8080", "127.0.0.1:8080"))


def test_plain_init_in_a_terminal_offers_the_adoption(rig, tmp_path):
    options = (f"--jar={light_jar(rig.topology)}", "--name=shop")

    Move.of(rig, tmp_path).init_in_terminal(options, agrees_to="Do that instead?")

    assert "adopt_apps" in (tmp_path / "group_data/production.py").read_text()


def test_init_names_a_variable_that_differs_between_the_servers(shop):
    assert "SHOP_MAIL_KEY" in shop.init("--adopt")
    shop.add_light_settings('firewall = "auto"', "watch_seconds = 3")


def test_release_that_fails_its_watch_gives_way_to_the_old_site(
    shop, old_site_comes_back, tmp_path
):
    faulty = releases.light_with_fault(tmp_path / "faulty.jar", "500")
    with shop.visitors(), shop.requesting("/news"):
        assert "watch: " in shop.run("deploy", faulty, LONG_WATCH, exit_code=1)


def test_hosts_bring_the_old_site_back_if_the_run_is_killed(rig, shop, old_site_comes_back):
    with shop.visitors():
        shop.kill_deploy_at("- Compare the new site", LONG_WATCH)
        assert "shop" not in rig.run("app1", "ls /etc/nginx/sites-enabled").split()
        wait_until(lambda: not any(map(shop.runs_slots, SERVERS)))


def test_old_site_comes_back_if_the_host_reboots_during_the_watch(rig, shop, old_site_comes_back):
    shop.kill_deploy_at("- Watch the release", LONG_WATCH)
    rig.container("app1").restart()

    adopted = f"ls /var/lib/session-cluster/{APP}/adopted"
    wait_until(lambda: "state" not in rig.run("app1", adopted).split())
    wait_until(lambda: not any(map(shop.runs_slots, SERVERS)))


def test_app_that_the_kit_may_not_stop_is_replaced_in_nginx_only(shop, old_site_comes_back):
    with shop.requesting("/note") as statuses:
        unlisted = ("deploy", "adopt_apps=[]", "firewall=off")
        assert ENDS_SESSIONS in shop.run(*unlisted, exit_code=1)
        assert NO_LOSS not in shop.run(*unlisted, ALLOW_LOSS)
        assert all(map(shop.runs_old_app, SERVERS)) and all(map(shop.runs_slots, SERVERS))
        shop.run("rollback", "release=original", "adopt_apps=[]")
    assert set(statuses) == {200}


def test_old_apps_keep_their_sessions_through_further_releases_and_a_swap(rig, shop):
    answers, inventory = shop.answers(), shop.kit.folder / SITE
    with shop.visitors() as visitors:
        # nginx still has the last step's routing, which doesn't know the old apps.
        with slow_reloads(rig, "app1"), shop.rereading("my note") as notes:
            assert NO_LOSS in shop.run("deploy")
        assert set(notes) == {"my note"}, notes
        assert shop.answers() == answers

        visitors.join()
        assert "adopted" in shop.run("status")
        shop.run("verify")
        shop.run("deploy", "release_label=next", "restarts=in_place")

        inventory.write_text(inventory.read_text() + 'redis = ["app1"]\n')
        shop.run("deploy", "release_label=next", CLUSTERED)
        visitors.join()
        shop.run("verify", CLUSTERED)

    for host in SERVERS:
        process = f"/proc/{rig.slots(host, APP)['active']['process']}"
        user_and_folder = rig.run(host, f"stat -c %U {process}; readlink {process}/cwd")
        assert user_and_folder.split() == ["admin", HOME]


def test_drain_stops_the_old_apps_and_the_way_back_starts_them(rig, shop):
    shop.run("drain", CLUSTERED, ALLOW_LOSS)
    assert not any(map(shop.runs_old_app, SERVERS))

    shop.run("rollback", "release=original")
    assert all(map(shop.runs_old_app, SERVERS)) and not any(map(shop.runs_slots, SERVERS))
    variables = rig.run("app2", "cat /proc/$(pgrep -u admin -f shop.jar)/environ")
    assert "SHOP_MAIL_KEY=only-in-the-shell" in variables


def test_requests_wait_while_a_broken_release_takes_the_old_apps_place(
    shop, old_site_comes_back, tmp_path
):
    broken = releases.light_that_answers_500(tmp_path / "broken.jar")
    with shop.requesting("/note") as statuses:
        data = (broken, "restarts=in_place", "smoke_timeout=2", ALLOW_LOSS)
        output = shop.run("deploy", *data, exit_code=1)
    assert set(statuses) == {200}
    assert any(not check["passed"] for check in shop.report(output)["health_checks"])


def test_old_apps_stop_by_themselves_when_their_visitors_have_left(rig, shop):
    answers, upstream = shop.answers(), f"cat /etc/nginx/conf.d/{APP}-upstream.conf"
    shop.run("deploy", "session_timeout=5s")
    assert "adopted" in rig.run("app1", upstream)

    wait_until(lambda: not any(map(shop.runs_old_app, SERVERS)))
    assert shop.answers() == answers

    shop.run("deploy", "session_timeout=5s")
    assert "adopted" not in rig.run("app1", upstream)
