"""A first deploy whose test user doesn't exist yet says so, and has a way forward."""

from lab.commands import BIN
from lab.topology import Topology
from tests.apps.library_releases import library
from tests.lab.guides import Reader
from tests.lab.installed import InstalledKit, add_lab_settings
from tests.lab.rig import WORKER, Rig

SITE = "production.py"


def test_refused_user_is_named_and_the_guide_leads_on(tmp_path):
    with Rig(Topology(f"session-login{WORKER}", "bookworm", {"app": 1})).running() as vm:
        kit = InstalledKit(BIN / "session-cluster", tmp_path)
        reader = Reader.on(vm, kit)
        app = [f"--jar={library(tmp_path / 'library.jar')}", f"--host=admin@{vm.address('app1')}"]
        login = ["--login=reader", "--page=/loans", "--shows=[]"]
        kit.run("init", *app, *login, *reader.init_options, TEST_PASSWORD="unknown")
        add_lab_settings(kit)

        refused = kit.run("deploy", "-y", SITE, exit_code=1, TEST_PASSWORD="unknown")
        assert "the app has refused the test user reader" in refused
        assert "--data 'journey=[]'" in refused and "Fix the release" not in refused

        reader.follow("getting-started#If the database is empty")
        refused = kit.run("verify", SITE, exit_code=1, TEST_PASSWORD="unknown")
        assert "the app has refused the test user reader" in refused
        kit.run("verify", SITE, TEST_PASSWORD="reader")
        output = kit.run("deploy", "-y", SITE, "--data=release_label=2", TEST_PASSWORD="reader")
        assert "✓ Cut over" in output
