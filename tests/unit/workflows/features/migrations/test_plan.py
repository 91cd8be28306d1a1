"""The plan compares the JAR's migrations with those that the servers have listed."""

import re
import subprocess
from zipfile import ZipFile

import pytest

from roles.engine.errors import RefusedError
from roles.lb.steps import installed_files
from session_cluster.commands.deploy.rollout import new_rollout
from session_cluster.features.migrations.comparison import changes_of
from session_cluster.features.migrations.desired import render_list
from session_cluster.features.migrations.wording import planned, unplanned_warnings
from tests.unit.doubles.examples import KEPT_REVISIONS, RUNNING
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.doubles.shell_scripts import text_of_script

CREATE = {"V1__create.sql": "create table loan (title text);"}
ADD = {"V2__add.sql": "alter table loan add note text;"}
RENAME = {"V2__rename.sql": "alter table loan rename column title to book;"}


@pytest.fixture
def run_with(hosts, tmp_path_factory):
    def jar(migrations, properties=""):
        files = {f"db/migration/{name}": text for name, text in migrations.items()}
        path = tmp_path_factory.mktemp("app") / "app.jar"
        with ZipFile(write_app(path, "flyway-core-11.7.2", application=properties), "a") as archive:
            for name, text in files.items():
                archive.writestr(f"BOOT-INF/classes/{name}", text)
        return str(path)

    def run(running, desired, properties="", has_list=True, work="deploy", **data):
        listed = render_list(hosts.run(app_jar=jar(running)).migrations.planned())
        lines = [f"listed {line}" for line in listed.splitlines()]
        found = [f"contains db/migration/{name}" for name in running]
        hosts.answers["list_migrations"] = lines if has_list else found
        facts = [*KEPT_REVISIONS, "release 2ew", *["with_migrations 2ew.1"] * has_list]
        hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *facts]
        return hosts.run(work, app_jar=jar(desired, properties), **data)

    return run


@pytest.mark.parametrize(
    ("desired", "data", "method", "said"),
    [
        (CREATE | ADD, {}, "compatible", "compatible with the running release: V2__add.sql."),
        (CREATE | RENAME, {}, "breaking", "may not survive it (renames loan.title"),
        (CREATE | {"V2__odd.sql": "'; ) ("}, {}, "breaking", "the kit can't judge it"),
        (CREATE | RENAME, {"migrations": "compatible"}, "compatible", "count as compatible"),
        (CREATE, {"migrations": "breaking"}, "breaking", "count as breaking"),
        ({"V1__create.sql": "select 1;"}, {}, "", "Edited after it was applied: V1__create.sql"),
        ({}, {}, "", "doesn't know: V1__create.sql"),
        (CREATE, {"properties": "spring.jpa.hibernate.ddl-auto: update"}, "compatible", "update"),
        (
            CREATE,
            {"properties": "spring.flyway.locations: filesystem:/x"},
            "compatible",
            "can't see",
        ),
        (
            CREATE,
            {"properties": "spring.flyway.locations: db/{vendor}"},
            "breaking",
            "db/{vendor}: the kit can't judge it (can't be read from the JAR)",
        ),
        (CREATE, {"has_list": False}, "compatible", "An earlier kit"),
        (CREATE | RENAME, {"has_list": False}, "breaking", "V2__rename.sql"),
        (CREATE, {"work": "rollback"}, "", "doesn't know: V1__create.sql"),
    ],
)
def test_plan_names_what_differs(run_with, desired, data, method, said):
    changes = changes_of(run_with(CREATE, desired, **data))
    assert changes.method == method and said in " ".join(planned(changes))


def test_release_without_new_migrations_is_an_ordinary_one(run_with):
    assert list(planned(changes_of(run_with(CREATE | RENAME, CREATE | RENAME)))) == []


def test_first_deploy_says_if_it_finds_no_migration(hosts, tmp_path):
    run = hosts.run(app_jar=str(write_app(tmp_path / "app.jar", "flyway-core-11.7.2")))
    (line,) = planned(changes_of(run))
    assert "finds no migration" in line and "spring.flyway.locations" in line


def test_stored_list_follows_the_locations_that_the_new_release_reports(run_with, hosts):
    run = run_with(CREATE, CREATE)
    with ZipFile(run.settings.jar, "a") as archive:
        archive.writestr("BOOT-INF/classes/more/V4__d.sql", "drop table loan;")
    migrations = run.migrations
    assert "V4__d.sql" not in migrations.files("app1")["migrations"]
    run.migrations.reported[run.cluster.app[0].name] = ("flyway classpath:more",)
    (warning,) = unplanned_warnings(run, run.cluster.app[0])
    stored = migrations.files("app1")
    assert "V4__d.sql" in stored["migrations"] and stored["locations"] == "flyway classpath:more\n"
    assert "the plan has not judged: V4__d.sql" in warning


def test_app_without_migrations_costs_no_round_trip(hosts):
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *KEPT_REVISIONS]
    assert list(planned(changes_of(hosts.run()))) == [] and "list_migrations" not in hosts.given


def test_list_that_cannot_be_read_stops_the_run(run_with, hosts):
    hosts.failing.add("list_migrations")
    with pytest.raises(RefusedError, match=r"app1: the migrations of 2ew\.1 can't be read"):
        changes_of(run_with(CREATE, CREATE))


def test_release_of_an_earlier_kit_is_searched_for_the_files(tmp_path):
    (tmp_path / "0ld-v1.2").mkdir()
    write_app(tmp_path / "0ld-v1.2/app.jar", **{"db/V1__create.sql": ""})
    variables = dict.fromkeys(("state", "releases"), str(tmp_path))
    variables |= {"revision": "0ld-v1.2.abc", "files": "db/V1__create.sql\ndb/V2__add.sql"}
    text = text_of_script("list_migrations", variables)
    printed = subprocess.run(["sh"], input=text, capture_output=True, text=True, check=True)
    assert printed.stdout == "contains db/V1__create.sql\n"


@pytest.mark.parametrize(("was_there", "method"), [(True, ""), (False, "breaking")])
def test_callback_that_no_list_has_is_new_unless_the_release_contains_it(
    run_with, hosts, was_there, method
):
    run = run_with(CREATE, CREATE | {"afterMigrate.sql": "delete from loan"})
    if was_there:
        hosts.answers["list_migrations"].append("contains db/migration/afterMigrate.sql")
    assert changes_of(run).method == method


def test_release_with_a_list_is_searched_for_callbacks(tmp_path):
    (tmp_path / "revisions/0ld.abc").mkdir(parents=True)
    (tmp_path / "revisions/0ld.abc/migrations").write_text("[]\n")
    (tmp_path / "revisions/0ld.abc/verdicts").write_text("[1]\n")
    (tmp_path / "0ld").mkdir()
    write_app(tmp_path / "0ld/app.jar", **{"db/afterMigrate.sql": ""})
    variables = dict.fromkeys(("state", "releases"), str(tmp_path))
    variables |= {"revision": "0ld.abc", "files": "db/afterMigrate.sql"}
    text = text_of_script("list_migrations", variables)
    printed = subprocess.run(["sh"], input=text, capture_output=True, text=True, check=True)
    assert printed.stdout == "listed []\nverdict [1]\ncontains db/afterMigrate.sql\n"


def test_requests_wait_longer_only_while_a_breaking_migration_holds_them(run_with, hosts):
    run = run_with(CREATE, CREATE | RENAME, session_profile="sticky")
    hosts.all_facts["app1"] += RUNNING
    rollout, lb = new_rollout(run), run.cluster.lb[0]
    first, *_, last = (
        installed_files(run, lb, rollout.routing(step))[1].text
        for step in rollout.plan.steps
        if step.action == "route"
    )
    limit = r"Host hold;[^}]*proxy_read_timeout (\d+)s"
    assert [re.search(limit, text)[1] for text in (first, last)] == ["300", "120"]
