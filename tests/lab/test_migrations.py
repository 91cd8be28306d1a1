"""Releases with migrations, on PostgreSQL and MariaDB, with visitors who are logged in."""

import json
import re
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from lab import commands
from lab.commands import BIN, LAB_INVENTORY, lab_environment
from lab.lifecycle import bring_up
from lab.topology import Topology
from session_cluster.verify.target import open_target
from tests.apps.library_releases import ERROR_PAGE, JOURNEY, WEAK_JOURNEY, library
from tests.lab.browsers import browsing
from tests.lab.databases import empty_database, empty_database_url, install_databases
from tests.lab.interrupting import started_deploy
from tests.lab.regulars import regulars
from tests.lab.rig import WORKER, Rig, wait_until

# Next to other labs, the two restarts of a failed release take longer than the default.
PATIENCE = "readiness_timeout=240"
# Spring evaluates this, so the page is broken on one server only.
ON_APP2 = "\"#{T(java.net.InetAddress).localHost.hostName matches '.*app2' ? '/loans' : ''}\""


@pytest.fixture(scope="module")
def rig():
    counts = {"lb": 1, "app": 1, "redis": 1}
    with Rig(Topology(f"session-test-database{WORKER}", "bookworm", counts)).running() as rig:
        install_databases(rig)
        yield rig


@pytest.fixture(scope="module")
def two_servers(rig):
    """Add a second app server to the lab; the tests that need it come last."""
    grown = replace(rig.topology, counts={**rig.topology.counts, "app": 2})
    bring_up(grown)
    return Rig(grown)


@dataclass
class Library:
    rig: Rig
    folder: Path
    data: tuple[str, ...]

    def deploy(self, *migrations, broken="none", data=(), exit_code=0):
        name = "-".join(["library", *migrations, re.sub(r"\W", "_", broken)])
        jar = library(self.folder / f"{name}.jar", *migrations, broken_page=broken)
        return self.run(f"app_jar={jar}", *data, exit_code=exit_code)

    def run(self, *data, exit_code=0, script="deploy.py"):
        outcome = self.rig.deploy(*self.data, *data, script=script)
        print(outcome.output)
        assert outcome.exit_code == exit_code, outcome.output
        return outcome.output


@pytest.fixture
def site(tmp_path):
    def deploy_first_release(rig, server, tool, *data):
        site = Library(rig, tmp_path, (*empty_database(rig, server, tool), PATIENCE, *data))
        # The empty database lacks what a test visitor of the previous test's release has entered.
        site.deploy(data=['journey=[{"get": "/"}]'])
        rig.stop_draining(*site.data)
        return site

    return deploy_first_release


def assert_says(output, *texts):
    assert [text for text in texts if text not in output] == [], output


def assert_sessions_survive_migrations(library):
    last = library.rig.members("app")[-1]
    with regulars(library.rig, *library.data) as visitors:
        added = library.deploy("add")
        assert_says(added, "New migrations, compatible", "on the previous release", "add")
        assert added.count(": ran") == 1 and "Loans.remind) run in both releases" in added
        visitors.join()
        assert_says(library.run(script="rollback.py"), "The database keeps migrations that")
        failed = library.deploy("add", "extend", broken="/loans", exit_code=1)
        assert_says(failed, "on app1: ran.", f"on {last} passes the journey.", "Fix the release")
        renamed = library.deploy("add", "extend", "rename")
        assert_says(renamed, "may not survive it (renames loan.title", "Holds all requests")
        before = library.rig.releases()
        assert_says(library.run(script="rollback.py", exit_code=1), "which the database keeps")
        assert library.rig.releases() == before


@pytest.mark.parametrize(
    "kind",
    [
        "postgresql flyway session_profile=clustered",
        pytest.param("mariadb liquibase session_profile=sticky", marks=pytest.mark.sweep),
    ],
)
def test_visitors_keep_their_sessions_through_migrations(rig, site, kind):
    assert_sessions_survive_migrations(site(rig, *kind.split()))


def test_each_release_is_judged_by_its_own_journey(rig, site):
    library = site(rig, "postgresql", "flyway", "session_profile=clustered")
    # Only the second release has a start page, and its journey begins there.
    newer = f"journey={json.dumps([{'get': '/'}, *JOURNEY])}"
    (advice,) = re.findall(r"accept_differences=\w+", library.deploy(broken="/", exit_code=1))
    library.deploy(broken="/", data=[advice])
    stored = rig.run("app1", "cat /var/lib/session-cluster/*/healthy/journey")
    assert '"login": ["reader", "<withheld>"]' in stored
    output = library.deploy("add", data=[newer])
    assert "on the previous release" in output and "after the migration" not in output
    library.run(newer, script="rollback.py")

    # As if an earlier kit had deployed it.
    rig.run("app1", "find /var/lib/session-cluster -name journey -delete")
    output = library.deploy("add", data=[newer])
    assert "fails the configured journey before the migration" in output
    assert "fails after the migration" not in output
    assert_says(library.run(newer, script="rollback.py", exit_code=1), "`--data journey=…`")


STAYS = "The release stays, because the previous one fails with the migrated database"


@pytest.mark.parametrize(
    ("migration", "said"),
    [pytest.param("add", "Rolled back: app1.", marks=pytest.mark.sweep), ("rename", STAYS)],
    ids=["add", "rename"],
)
def test_watch_goes_back_across_a_migration_only_to_a_release_that_works(
    rig, site, migration, said
):
    library = site(rig, "postgresql", "flyway")
    with (
        open_target(str(LAB_INVENTORY), library.data, lab_environment(rig.topology)) as target,
        browsing(target, ["/about"]) as noted,
    ):
        output = library.deploy(migration, broken="/about", data=["watch_seconds=120"], exit_code=1)
    assert_says(
        output, "GET /about: ", said, "The database keeps these changes", "passes the journey"
    )
    assert noted.sessions_lost == 0


def test_release_that_breaks_the_schema_and_fails_is_reported_and_a_hotfix_repairs_it(rig, site):
    # The broken releases answer with status 200.
    library = site(rig, "mariadb", "liquibase", ERROR_PAGE, f"journey={json.dumps(WEAK_JOURNEY)}")
    output = library.deploy("rename", broken="/loans", exit_code=1)
    assert_says(output, "::rename::library on app1: ran.", "on app1 fails the journey now")
    assert_says(output, "Visitors get errors. Deploy a release that works with this database")
    first = f"app_jar={library.folder}/library-none.jar"
    verified = commands.verify(library.rig.topology, *library.data, first, flags=["-k", "sessions"])
    assert verified.exit_code == 1 and "the app's error page" in verified.output, verified.output
    library.deploy("rename")
    repaired = f"app_jar={library.folder}/library-rename-none.jar"
    library.rig.verify_well(*library.data, repaired, only="sessions")


@pytest.mark.sweep
def test_next_run_completes_a_breaking_migration_whose_run_has_died(rig, site, tmp_path):
    site = site(rig, "postgresql", "flyway", "session_profile=sticky")
    data = (*site.data, f"app_jar={library(tmp_path / 'renamed.jar', 'rename')}")
    with regulars(site.rig, *site.data) as visitors:
        with started_deploy(site.rig, *data, until="Run the health checks") as deploy:
            deploy.process.kill()
        site.run(*data)
        site.rig.stop_draining(*data)
        visitors.failed.clear()
        looks = len(visitors.waits)
        wait_until(lambda: len(visitors.waits) > looks + 20)


# tests/apps/test_check_database.py has both cases with H2.
@pytest.mark.sweep
@pytest.mark.parametrize(
    ("server", "migration", "survives"), [("postgresql", "add", True), ("mariadb", "rename", False)]
)
def test_check_says_whether_the_previous_release_survives(
    rig, tmp_path, server, migration, survives
):
    jars = [library(tmp_path / "new.jar", migration), "--previous", library(tmp_path / "old.jar")]
    data = [
        f"--data=journey={json.dumps(JOURNEY)}",
        f"--data=scratch_database_url={empty_database_url(rig, server)}",
        "--data=scratch_database_user=library",
    ]
    command = [BIN / "session-cluster", "check", *jars, *data, "--json"]
    ended = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    assert json.loads(ended.stdout)["previous"]["survives"] is survives


@pytest.mark.sweep
def test_visitors_keep_their_sessions_if_servers_restart_in_turn(two_servers, site):
    data = ("session_profile=sticky", "restarts=in_place")
    assert_sessions_survive_migrations(site(two_servers, "mariadb", "flyway", *data))


@pytest.mark.sweep
def test_migration_outlasts_a_failure_on_the_second_server_and_breaks_the_previous_release(
    two_servers, site
):
    library = site(two_servers, "postgresql", "flyway", "session_profile=sticky")
    with regulars(library.rig, *library.data) as visitors:
        output = library.deploy("add", broken=ON_APP2, exit_code=1)
        assert_says(
            output, "on app1: ran.", "on app1 passes the journey", "app2 passes the journey"
        )
        visitors.assert_unharmed()

        output = library.deploy("add", "rename", data=["migrations=compatible"])
        assert_says(output, "fails after the migration", "All visitors move to the new one")
        # They got errors until then, and must get none afterwards.
        assert visitors.failed
        visitors.failed.clear()
        looks = len(visitors.waits)
        wait_until(lambda: len(visitors.waits) > looks + 20)
