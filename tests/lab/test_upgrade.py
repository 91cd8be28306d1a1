"""Sites that an earlier kit has deployed are upgraded to this version, and visitors notice nothing.

The last release has deployed a Spring app, once in each profile. The site's sessions, revisions
and backups remain usable. A third site has a backup from the first kit that made any.
sweep/test_older_upgrades.py has the other versions and host formats.
"""

import json

import pytest

from roles.engine.version import VERSION
from session_cluster.shared.cluster.paths import Paths
from tests.lab import knocking
from tests.lab.earlier_kits import CLUSTERED, NO_WATCH, ONE_OF_EACH, ONE_VM, Site, hosts
from tests.lab.operating import session_cluster
from tests.lab.other_service import start_mail_server
from tests.lab.regulars import regulars
from tests.lab.rig import APP, STICKY

pytestmark = pytest.mark.thorough

LAST_RELEASE = "c37b845e"
FIRST_WITH_BACKUPS = "7b47fce"


@pytest.fixture(scope="class")
def site(request, rig, tmp_path_factory):
    return Site.of(rig, request.cls.commit, tmp_path_factory.mktemp("site"))


def this_version_has_deployed(rig):
    return f'"{VERSION}"' in rig.run("app1", f"cat {Paths(APP).audit_log}")


def clients_of_the_app(rig):
    ports = {"app": 8080}
    tried = knocking.ways(rig, ["lb1", "redis1"], ["app1"], ports)
    return {source for source, *_ in knocking.open_ways(rig, tried, ports)}


class TestStickySite:
    commit = LAST_RELEASE
    slots_after_upgrade = ("active",)

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with hosts("story-upgrade-sticky", ONE_VM).running() as rig:
            yield rig

    def test_last_release_deploys_the_site(self, rig, site):
        site.run_earlier("deploy.py", site.release("1.jar"), STICKY)
        assert not this_version_has_deployed(rig)

    def test_upgrade_takes_over_the_sessions_of_both_slots_and_can_roll_back(self, rig, site):
        first = rig.releases()
        with regulars(rig) as visitors:
            site.run_earlier("deploy.py", site.release("2.jar"), STICKY, NO_WATCH, "linger=30m")
            visitors.join()
            assert rig.slots().keys() == {"active", "draining"}

            site.run("deploy.py", site.release("3.jar"), STICKY, NO_WATCH)
            assert this_version_has_deployed(rig)
            assert rig.slots().keys() == {*self.slots_after_upgrade}

            site.run("rollback.py", f"release={first['app1']}", STICKY)
            assert rig.releases() == first

    def test_history_lists_the_runs_of_both_versions_from_a_rotated_log(self, rig):
        rig.run("app1", f"logrotate --force {Paths(APP).rotation_file}")
        rig.run("app1", f"test ! -s {Paths(APP).audit_log}")
        runs = json.loads(session_cluster(rig, "history", "--json").stdout)["runs"]
        assert [(each["what"], each["kit_version"] == VERSION) for each in runs] == [
            ("rollback", True),
            ("deploy", True),
            ("deploy", False),
            ("deploy", False),
        ]
        assert runs[-1]["who"] and runs[-1]["after"]["release"] == rig.releases()["app1"]


class TestClusteredSite:
    commit = LAST_RELEASE
    clients_before_upgrade = ("lb1",)

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with hosts("story-upgrade-clustered", ONE_OF_EACH).running() as rig:
            yield rig

    def test_last_release_deploys_the_site(self, rig, site):
        start_mail_server(rig, "app1")
        site.run_earlier("deploy.py", site.release("1.jar"), CLUSTERED)
        assert not this_version_has_deployed(rig)
        assert clients_of_the_app(rig) == {*self.clients_before_upgrade}

    def test_upgrade_keeps_the_sessions_and_the_earlier_backup_is_restored(self, rig, site):
        settings = (site.release("1.jar"), CLUSTERED, NO_WATCH)
        with regulars(rig) as visitors:
            backup = site.back_up_with_earlier_kit(*settings)
            site.run("deploy.py", *settings)
        assert this_version_has_deployed(rig)
        assert clients_of_the_app(rig) == {"lb1"}

        site.lose_sessions()
        site.run("restore.py", backup, *settings)
        for visitor in visitors.visitors:
            visitor.look()


class TestSiteWithTheOldestBackup:
    commit = FIRST_WITH_BACKUPS

    @pytest.fixture(scope="class")
    @classmethod
    def rig(cls):
        with hosts("story-upgrade-backup", ONE_OF_EACH, light=True).running() as rig:
            yield rig

    def test_earlier_kit_deploys_the_site(self, rig, site):
        site.run_earlier("deploy.py", site.release("1.jar"), CLUSTERED)
        assert not this_version_has_deployed(rig)

    def test_upgrade_brings_a_release_and_the_earlier_backup_is_restored(self, rig, site):
        first, second = site.release("1.jar"), site.release("2.jar")
        with regulars(rig) as visitors:
            backup = site.back_up_with_earlier_kit(first, CLUSTERED)
            site.run("deploy.py", second, CLUSTERED, NO_WATCH)

        site.lose_sessions()
        site.run("restore.py", backup, second, CLUSTERED)
        for visitor in visitors.visitors:
            visitor.look()
