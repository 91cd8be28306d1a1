"""Rollouts with light app servers under rare circumstances, on four sites."""

import json
import signal
from itertools import cycle
from shutil import copy

import httpx
import pytest

from lab.commands import BIN
from lab.light import JAVA, JOURNEY, write_light_jar
from lab.topology import PROJECT, Topology
from session_cluster.rollout.plan.losses import ENDS_SESSIONS
from tests.lab import releases
from tests.lab.guides import Reader
from tests.lab.host_faults import rebooted
from tests.lab.installed import InstalledKit
from tests.lab.interrupting import converge, killed_at, started_deploy
from tests.lab.regulars import regulars
from tests.lab.rig import APP, STICKY, Rig, wait_until
from tests.lab.rollouts import (
    each_server_has_one_instance,
    failed_checks,
    locks,
    ports,
    powered_off,
)
from tests.lab.watched import unnoticed_at

pytestmark = pytest.mark.sweep

SHORT_SESSIONS = (STICKY, "linger=1h", "session_timeout=10s")
FRONT_END = """server {
    listen 80;
    location /api/ { proxy_pass http://image-studio/; }
    location / { root $image_studio_static; try_files $uri /index.html; }
}
"""


def front_end(folder, page):
    """Write a front end whose only page has the folder's name as its text; return its setting."""
    folder.mkdir()
    (folder / page).write_text(folder.name)
    return f"static_folder={folder}"


def start_pages(rig):
    return {rig.run(lb, "curl -s http://127.0.0.1/") for lb in rig.members("lb")}


class TestLargerSite:
    """Two load balancers and three app servers: batches, dead hosts and a broken start page."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-larger", "trixie", lbs=2, servers=3, light=True).running() as rig:
            yield rig

    def test_site_is_deployed(self, rig):
        rig.deploy_well()

    def test_hotfix_is_deployed_without_dead_hosts(self, rig, seen):
        before, hotfix, without = rig.releases()["app3"], "release_label=hotfix", "without=app3,lb2"
        with powered_off(rig, "app3", "lb2"):
            refused = rig.deploy(hotfix)
            assert refused.exit_code == 1 and "--data without=" in refused.output
            with unnoticed_at("larger site", rig, seen, "a hotfix without dead hosts", without):
                rig.deploy_well(hotfix, without)
            rig.verify_well(without, only="sessions or healthy")
        running = rig.releases()
        assert running["app3"] == before != running["app1"] == running["app2"]

    def test_hosts_that_are_back_get_the_hotfix(self, rig, traffic):
        with traffic:
            converge(rig, "release_label=hotfix")
        assert traffic.totals.clean, str(traffic.totals)
        assert len(set(rig.releases().values())) == 1

    @pytest.mark.in_place
    def test_servers_restart_in_place_in_batches(self, rig, traffic):
        with traffic:
            outcome = rig.deploy_well("rolling_batch=2", "release_label=pairs")
        assert outcome.output.count("- Start: ") == 2, outcome.output
        assert traffic.totals.clean, str(traffic.totals)
        assert all(release.endswith("-pairs") for release in rig.releases().values())

    def test_broken_start_page_comes_back_on_all_load_balancers(self, rig, tmp_path):
        site = tmp_path / "site.conf"
        site.write_text(FRONT_END)
        own, whole = f"nginx_site={site}", front_end(tmp_path / "whole", "index.html")
        rig.deploy_well(own, whole)

        without_index = rig.deploy(own, front_end(tmp_path / "half", "favicon.ico"))
        assert failed_checks(without_index) == {"start page"}
        assert start_pages(rig) == {"whole"}

        site.write_text(FRONT_END.replace("_static;", "_static/dist;"))
        processes, wrong_root = rig.started(), rig.deploy(own, whole)
        assert failed_checks(wrong_root) == {"start page"}
        assert (start_pages(rig), rig.started()) == ({"whole"}, processes)


class TestKilledRuns:
    """Two app servers keep their sessions in memory, while runs die and hosts reboot."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-killed-runs", "bookworm", light=True).running() as rig:
            yield rig

    def test_site_is_deployed(self, rig):
        rig.deploy_well(STICKY)

    def test_next_deploy_or_rollback_completes_after_a_kill_at_each_step(self, rig):
        steps = ["Start", "Run the health checks", "Record as healthy", "Cut over", "Drain"]
        with regulars(rig) as visitors:
            for number, (step, then) in enumerate(zip(steps, cycle(["deploy.py", "rollback.py"]))):
                if then == "rollback.py":
                    rig.deploy_well(STICKY, f"release_label=good{number}")
                assert killed_at(rig, step, STICKY, f"release_label=killed{number}")
                rig.deploy_well(STICKY, script=then)
                visitors.assert_unharmed()

    def test_removed_server_keeps_its_visitors_and_added_one_moves_none(self, rig, tmp_path):
        fewer = tmp_path / "lab.py"
        fewer.write_text((PROJECT / "inventory/lab.py").read_text() + "app = app[:1]\n")
        rig.stop_draining(STICKY)
        with regulars(rig) as visitors:
            assert ENDS_SESSIONS in rig.deploy(STICKY, inventory=fewer).output
            rig.deploy_well(STICKY, "allow_session_loss=true", inventory=fewer)
            visitors.join()
            rig.deploy_well(STICKY)

    def test_site_serves_after_a_killed_run_and_reboots(self, rig):
        assert killed_at(rig, "Record as healthy", STICKY, "release_label=rebooted")
        for name, unit in (("app1", APP), ("app2", APP), ("lb1", "nginx")):
            with rebooted(rig, name, unit):
                pass
        wait_until(lambda: rig.serves() is None)
        with regulars(rig):
            converge(rig, STICKY, "release_label=rebooted")

    def test_unlock_frees_the_lock_and_its_holder_changes_nothing_more(self, rig):
        data = (STICKY, "release_label=unlocked")
        rig.stop_draining(STICKY)
        with started_deploy(rig, *data, until="Start: ") as suspended:
            suspended.process.send_signal(signal.SIGSTOP)
            rig.deploy_well(STICKY, script="unlock.py")
            assert not locks(rig)
            rig.deploy_well(*data)
            after = rig.started()
            suspended.process.send_signal(signal.SIGCONT)
            assert suspended.finish() == 1
        assert (rig.started(), locks(rig)) == (after, {})

    def test_profile_local_loses_sessions(self, rig):
        data = ("session_profile=local", "allow_session_loss=true")
        rig.deploy_well(*data)
        rig.stop_draining(*data)
        with rig.client() as client:
            assert client.post("/note", content="a note").status_code == 200
            assert {client.get("/note").text for _ in range(4)} == {"a note", "no note"}


class TestOneServer:
    """A single app server, whose host must manage its slots without the run."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig.of("sweep-one-server", "bookworm", servers=1, light=True).running() as rig:
            yield rig

    def test_site_is_deployed_with_short_sessions(self, rig):
        rig.deploy_well(*SHORT_SESSIONS)

    def test_host_stops_a_draining_slot_after_its_last_session(self, rig):
        rig.deploy_well(*SHORT_SESSIONS, "release_label=next")
        ended = rig.run("lb1", f"grep -m 1 '^# Backend.* draining' /etc/nginx/conf.d/{APP}-*")
        wait_until(lambda: each_server_has_one_instance(rig))
        for cookie in ("SESSION=ended", "JSESSIONID=ended", f"JSESSIONID=a.{ended.split()[2]}") * 7:
            with rig.client() as client:
                assert client.get("/note", headers={"Cookie": cookie}).status_code == 200

    def test_root_runs_nothing_with_the_environment_of_the_app(self, rig):
        # The loader writes a file for each program that starts with these variables.
        traces = f"/var/cache/{APP}/trace"
        variables = json.dumps({"LD_DEBUG": "files", "LD_DEBUG_OUTPUT": traces})
        rig.deploy_well(STICKY, f"app_environment={variables}")
        assert set(rig.run("app1", f"stat -c %U {traces}.*").split()) == {APP}

    def test_app_that_cannot_run_twice_on_a_host_restarts_in_place(self, rig, tmp_path):
        rig.deploy_well(STICKY, releases.light_that_runs_once_per_host(tmp_path / "first.jar"))
        rig.stop_draining(STICKY)
        before, second = ports(rig), releases.light_that_runs_once_per_host(tmp_path / "second.jar")
        with regulars(rig):
            # Two JVMs have run here before, so only the second plan announces the wait.
            assert rig.deploy(STICKY, second).exit_code == 1
            outcome = rig.deploy_well(STICKY, second)
        assert "Port 9999" in outcome.output and ports(rig) == before

    def test_host_restores_the_release_if_the_run_dies_in_a_restart_in_place(self, rig, tmp_path):
        # Two instances would share this H2 database.
        rig.run("app1", f"echo H:2, >/var/lib/{APP}/shop.mv.db")
        with regulars(rig) as visitors:
            before = ports(rig)
            rig.deploy_well(STICKY, "release_label=files")
            assert ports(rig) == before
            bad = releases.light_that_answers_500(tmp_path / "bad.jar")
            assert killed_at(rig, "Run the health checks", STICKY, bad)
            # They are served when the host has given up on the run.
            visitors.join()
        assert rig.releases()["app1"].endswith("-files")


def init(kit, rig, name):
    """Write an inventory for a site on the lab's VM, and return the output."""
    host, key = f"admin@{rig.address('app1')}", rig.topology.state / "id_ed25519"
    login = (f"--host={host}", f"--ssh-key={key}", "--add-host-keys")
    site = (f"--inventory={name}.py", f"--domain={name}.localhost", "--tls=off", "--redis=")
    return kit.run("init", *site, *login)


def answers_for(rig, name):
    url, headers = f"http://{rig.address('app1')}/note", {"Host": name}
    return httpx.post(url, data={"text": "a"}, headers=headers, trust_env=False).is_success


class TestSecondInventory:
    """A shop on one VM gets a staging site, and a copy of its inventory that would replace it."""

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        topology = Topology("sweep-inventories", "bookworm", {"app": 1}, light=True)
        with Rig(topology).running() as rig:
            yield rig

    @pytest.fixture(scope="class")
    @classmethod
    def kit(cls, tmp_path_factory):
        folder = tmp_path_factory.mktemp("shop")
        write_light_jar(folder / "shop-1.0.jar", "shop")
        (folder / "group_data").mkdir()
        (folder / "group_data/all.py").write_text(
            f"java_command = {JAVA!r}\nwatch_seconds = 0\nfirewall = 'off'\njourney = {JOURNEY}\n"
        )
        return InstalledKit(BIN / "session-cluster", folder)

    def test_shop_is_deployed(self, rig, kit):
        init(kit, rig, "production")
        kit.run("deploy", "-y", "production.py")

    def test_recipe_puts_staging_beside_production(self, rig, kit):
        reader = Reader.on(rig, kit)
        reader.names["staging.shop.example --tls acme"] = "staging.localhost --tls off"
        reader.follow("growing#Staging beside production")
        assert answers_for(rig, "production.localhost") and answers_for(rig, "staging.localhost")

    def test_init_keeps_further_sites_apart(self, rig, kit):
        assert "shop-preview, app_port 8082" in init(kit, rig, "preview")
        # That one is only in the folder so far.
        assert "shop-demo, app_port 8083" in init(kit, rig, "demo")

    def test_copied_inventory_replaces_the_site_only_if_asked_to(self, rig, kit):
        for folder in (kit.folder, kit.folder / "group_data"):
            copy(folder / "production.py", folder / "copied.py")
        deploy = ("deploy", "-y", "copied.py", '--data=server_names=["copy.localhost"]')
        read_site = "cat /etc/nginx/sites-enabled/shop"
        before = rig.run("app1", read_site)
        assert "replace_site=true" in kit.run(*deploy, exit_code=1)
        assert rig.run("app1", read_site) == before
        kit.run(*deploy, "--data=replace_site=true")
        assert "copy.localhost" in rig.run("app1", read_site)
