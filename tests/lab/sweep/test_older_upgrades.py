"""Sites from each host format (roles/engine/version.py) are upgraded, and visitors notice nothing.

Each class is a site that the kit at `commit` has deployed. ../test_upgrade.py has the last release.
"""

from pathlib import Path

import pytest

from lab.light import JAVA, JOURNEY, light_jar
from lab.topology import Topology
from lab.versions import export
from session_cluster.shared.cluster.paths import Paths
from tests.lab import moving, test_upgrade
from tests.lab.by_hand import HOME, put, start_app, start_nginx
from tests.lab.earlier_kits import (
    CLUSTERED,
    NO_WATCH,
    ONE_OF_EACH,
    ONE_VM,
    TWO_SERVERS,
    Site,
    hosts,
)
from tests.lab.installed import folder_of_lab
from tests.lab.regulars import regulars
from tests.lab.rig import APP, STICKY, Rig, wait_until

pytestmark = pytest.mark.sweep

HOLD = Paths(APP)
HOLD_UNIT = Path(HOLD.hold_unit_file).name


@pytest.fixture(scope="class")
def site(request, rig, tmp_path_factory):
    return Site.of(rig, request.cls.commit, tmp_path_factory.mktemp("site"))


class TestFormat1:
    """Version 0.1.0, which can't run light app servers."""

    commit = "16bd434"

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with hosts("sweep-upgrade-format-1", ONE_OF_EACH).running() as rig:
            yield rig

    def test_earlier_kit_deploys_the_site(self, site):
        site.run_earlier("deploy.py", site.release("1.jar"), CLUSTERED)

    def test_upgrade_with_a_release_adds_a_firewall_and_can_be_rolled_back(self, rig, site):
        before = rig.releases()
        with regulars(rig) as visitors:
            site.run("deploy.py", site.release("2.jar"), CLUSTERED, "watch_seconds=5")
            assert rig.releases() != before
            # The JVM's Redis client keeps random UDP ports, which look like an unknown service.
            assert "policy drop" in rig.run("app1", "nft list table inet session_cluster")
            visitors.join()
            site.run("rollback.py", CLUSTERED)
        assert rig.releases() == before

    def test_earlier_kit_leaves_the_upgraded_site_alone(self, rig, site):
        with regulars(rig):
            # Otherwise it refuses to restart a single server, before it meets the new state.
            site.assert_earlier_kit_stops(site.release("1.jar"), CLUSTERED, "allow_downtime=true")


class TestFormat2:
    """Two instances of the app in one systemd unit."""

    commit = "ed41728"

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with hosts("sweep-upgrade-format-2", TWO_SERVERS, light=True).running() as rig:
            yield rig

    def test_earlier_kit_deploys_the_site(self, site):
        site.run_earlier("deploy.py", site.release("1.jar"), STICKY)

    def test_upgrade_waits_for_the_drain_but_a_rollback_reaches_the_older_instance(self, rig, site):
        first, second = rig.releases(), (site.release("2.jar"), STICKY)
        # The rollback ends the sessions of the two visitors who join the second release.
        with regulars(rig, lost=2) as visitors:
            # The first release lingers, and neither process can save its sessions.
            site.run_earlier("deploy.py", *second)
            # This version finds the newer instance only by a cookie of its own.
            visitors.join(with_api_clients=False)
            with pytest.raises(AssertionError, match="allow_session_loss"):
                site.run("deploy.py", *second)
            site.run("rollback.py", STICKY)
            site.assert_earlier_kit_stops(site.release("1.jar"), STICKY)
        assert rig.releases() == first


class TestFormat3:
    """Version 0.2.0, which has slots, and a hold service in Perl."""

    commit = "264c74bc"

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with hosts("sweep-upgrade-format-3", ONE_VM, light=True).running() as rig:
            yield rig

    def hold_processes(self, rig):
        listed = rig.run("app1", "ps -eo unit:99,comm").splitlines()
        return [line.split()[1] for line in listed if line.startswith(HOLD_UNIT)]

    def test_earlier_kit_deploys_the_site(self, site):
        site.run_earlier("deploy.py", site.release("1.jar"), STICKY)

    def test_upgrade_keeps_a_draining_slot(self, rig, site):
        first = rig.releases()
        second = (site.release("2.jar"), STICKY, NO_WATCH, "linger=30m")
        with regulars(rig) as visitors:
            site.run_earlier("deploy.py", *second)
            visitors.join()
            active = rig.slots()["active"]["process"]

            site.run("deploy.py", *second)
            processes = {slot["process"] for slot in rig.slots().values()}
            assert active in processes and len(processes) == 2
            rig.run("app1", f"test ! -e {HOLD.earlier_hold_script}")

            site.run("rollback.py", f"release={first['app1']}", STICKY)
        assert rig.releases() == first

    @pytest.mark.parametrize("action", ["restart", "reload"])
    def test_new_hold_service_is_the_only_one_and_answers(self, rig, action):
        rig.run("app1", f"systemctl {action} {HOLD_UNIT}")
        wait_until(lambda: self.hold_processes(rig) == ["python3"], 20)
        assert rig.run("app1", f"systemctl show -p NRestarts --value {HOLD_UNIT}").strip() == "0"
        slot_id = rig.slots()["active"]["id"]
        asked = f"curl -si --unix-socket {HOLD.hold_socket} http://hold/{slot_id}"
        assert "X-Backend: 10." in rig.run("app1", asked)


class TestFormat4:
    """Version 0.3.0, whose JVMs can't hand their sessions over to those of this version."""

    commit = "c077cf9f"

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with hosts("sweep-upgrade-format-4", ONE_VM).running() as rig:
            yield rig

    def test_earlier_kit_deploys_the_site(self, site):
        site.run_earlier("deploy.py", site.release("1.jar"), STICKY)

    def test_upgrade_lets_the_earlier_jvm_drain(self, rig, site):
        started = rig.started()
        with regulars(rig):
            site.run("deploy.py", site.release("1.jar"), STICKY, NO_WATCH)
        assert rig.slots()["draining"]["process"] == started["app1"]


class TestSwapOfVersion040:
    """A swap to `clustered` by the earlier kit is still draining at the upgrade."""

    commit = "d9b26dd5"

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with hosts("sweep-upgrade-swap", TWO_SERVERS, light=True).running() as rig:
            yield rig

    def test_earlier_kit_deploys_the_site(self, site):
        site.run_earlier("deploy.py", site.release("1.jar"), STICKY)

    def test_upgrade_keeps_the_draining_slot_and_its_revision(self, rig, site):
        first = rig.releases()
        second = (site.release("2.jar"), CLUSTERED, NO_WATCH, "linger=30m")
        with regulars(rig) as visitors:
            site.run_earlier("deploy.py", *second)
            visitors.join()
            draining = rig.slots()["draining"]

            site.run("deploy.py", *second)
            assert rig.slots()["draining"]["process"] == draining["process"]

            site.run("rollback.py", f"release={first['app1']}", CLUSTERED)
        assert rig.releases() == first


class TestStickySiteOfVersion050(test_upgrade.TestStickySite):
    """Its JVMs get no orders, so they hand no sessions over."""

    commit = "e99301da"
    slots_after_upgrade = ("active", "draining")


class TestClusteredSiteOfVersion050(test_upgrade.TestClusteredSite):
    """Its hosts leave the app's port open."""

    commit = "e99301da"
    clients_before_upgrade = ("lb1", "redis1")


class TestAdoptedSite:
    """A hand-made site that version 0.3.0 has adopted, with ACLs for a user of its own."""

    commit = "c077cf9f"

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with Rig(
            Topology("sweep-upgrade-adopted", "bookworm", ONE_VM, light=True)
        ).running() as rig:
            yield rig

    @pytest.fixture
    def move(self, rig, tmp_path_factory):
        return moving.Move.of(rig, folder_of_lab(rig, tmp_path_factory))

    def run_as_app(self, rig, command):
        process = rig.slots("app1", moving.APP)["active"]["process"]
        as_app = f"nsenter -t {process} -m runuser -u {moving.APP} --"
        return rig.run("app1", f"{as_app} sh -c '{command}'")

    def test_site_runs_without_the_kit(self, rig):
        command = f"/usr/bin/env SERVER_ADDRESS=127.0.0.1 SERVER_PORT=8080 {JAVA}"
        put(rig, "app1", f"{HOME}/application.properties", "shop.name=old")
        start_app(rig, "app1", light_jar(rig.topology), f"{command} -jar {HOME}/shop.jar")
        start_nginx(rig, "app1")

    def test_upgrade_keeps_the_answers_and_the_way_back(self, rig, move, tmp_path):
        earlier = {"PYTHONPATH": str(export(self.commit, tmp_path / "earlier"))}
        files, answers = move.old_files(), move.answers()
        move.kit.run("init", "--adopt", *move.login(), **earlier)
        assert "adopt_folders" in (move.kit.folder / "group_data" / moving.SITE).read_text()
        move.add_settings(f"java_command = {JAVA!r}", f"journey = {JOURNEY}")
        move.kit.run("deploy", "-y", moving.SITE, "--data=restarts=in_place", **earlier)

        with move.visitors():
            move.run("deploy")
            assert move.answers() == answers
        self.run_as_app(rig, f"touch /var/lib/{moving.APP}/uploads/new")
        rig.run("app1", f"echo more >>{HOME}/uploads/new", user="admin")

        move.run("rollback", "release=original")
        assert (move.old_files(), move.answers()) == (files, answers)
        assert move.runs_old_app() and not move.runs_slots()
        assert rig.run("app1", "systemctl is-enabled shop") == "enabled\n"

    def test_new_acls_keep_the_groups_access_and_spare_roots_programs(self, rig, move):
        folder = "/srv/pictures"
        rig.run("app1", f"install -d -o admin -g www-data -m 750 {folder}")
        put(rig, "app1", f"{folder}/convert.sh", "#!/bin/sh\necho converted")
        rig.run("app1", f"chmod 755 {folder}/convert.sh")
        move.run("deploy", f'adopt_folders={{"{folder}": ""}}')
        script = f"cd {folder}; umask 077; echo new >new.txt; [ -w convert.sh ] || ./convert.sh"
        assert self.run_as_app(rig, script) == "converted\n"
        assert rig.run("app1", f"runuser -u www-data cat {folder}/new.txt") == "new\n"
