"""A deploy refuses the harm that it would add, unless the operator accepts its ID."""

from itertools import count

import pytest

from roles.agent.queries import read_accepted
from roles.agent.queries.read_accepted import AcceptedIds
from roles.agent.queries.read_release import ReleaseContent
from roles.agent.queries.read_settings import SettingsFiles
from roles.agent.slots.candidate import file_lines
from roles.agent.slots.description import Description
from roles.agent.slots.reply import SlotReply, StartedApp
from roles.agent.steps import record_accepted
from roles.agent.steps.slot import Actions
from roles.app.redis_needs import RedisNeed
from roles.engine.errors import RefusedError
from roles.profile import Profile
from session_cluster.commands.deploy import app_harms
from session_cluster.commands.deploy.warnings import announced_app_warnings
from session_cluster.rollout.goals import goal_of
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.slots import SlotController
from session_cluster.shared.cluster import redis_use
from session_cluster.shared.run import accepted_before
from session_cluster.shared.run.run import Run
from session_cluster.shared.run.running_drops import JPA_DROP
from tests.advice import settings_in
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.jars import write_app
from tests.unit.doubles.lone_server import LoneServer
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST

BOOT, SESSION, JDBC = "spring-boot-4.0.0", "spring-session-data-redis-4", "spring-session-jdbc-4"
URL, AUTO = "spring.datasource.url", "spring.jpa.hibernate.ddl-auto"
SHOP = f"{URL}=jdbc:postgresql://db/shop\n"
OWN_PROFILE = "spring.profiles.default=secure"
UPLOADS = "/srv/uploads"
HAS_UPLOADS = f"running_folders {UPLOADS}"


class Site:
    """The example site, whose servers have run nothing until `runs` is called."""

    def __init__(self, hosts, folder):
        self.hosts, self._jars = hosts, (folder / f"{number}.jar" for number in count())

    def runs(self, profile, *facts, on=("app1", "app2"), jar="", libraries=(), environment=""):
        running = [each.replace("sticky", profile) for each in RUNNING]
        running += ["revision 0ld.1", "installed 0ld", f"revisions 0ld.1 0ld sum1 {profile}"]
        for server in on:
            self.hosts.all_facts[server] = [*FRESH_HOST.splitlines(), *running, *facts]
        packaged = file_lines({"application.properties": jar.encode()})
        names = tuple(f"{each}.jar" for each in libraries)
        self.hosts.answers["read_release"] = printed(ReleaseContent(packaged, names))
        stored = file_lines({"environment": environment.encode()})
        self.hosts.answers["read_settings"] = printed(SettingsFiles(stored))

    def stores(self, storage, folder=UPLOADS):
        self.hosts.answers["folder_storage"] = [f"storage {folder} {storage}"]

    def run(self, jar="", libraries=("hibernate-core-7",), **data):
        path = write_app(next(self._jars), *libraries, application=jar)
        return self.hosts.run(app_jar=str(path), **data)

    def refusal(self, *arguments, **data):
        try:
            announced_app_warnings(self.run(*arguments, **data))
        except RefusedError as error:
            return str(error)
        return ""


@pytest.fixture
def site(hosts, tmp_path):
    return Site(hosts, tmp_path)


def accepted(refusal):
    return settings_in(refusal, "all the same, add")


def test_dropped_schema_is_refused_until_it_is_turned_off_or_accepted_for_good(site):
    refusal = site.refusal(f"{SHOP}{AUTO}=create-drop")
    assert f'Set "{AUTO}": "update" in spring_properties' in refusal and "copy" not in refusal
    assert not site.refusal(f"{SHOP}{AUTO}=create-drop", spring_properties={AUTO: "update"})

    site.runs("sticky", jar=f"{SHOP}{AUTO}=create-drop")
    assert not site.refusal(f"{SHOP}{AUTO}=create-drop\nnext=release", **accepted(refusal))


def test_each_release_that_drops_the_rows_needs_the_id(site):
    jar = f"{SHOP}{AUTO}=create"
    site.runs("sticky", "blue_is_guarded yes", f"blue_drops {JPA_DROP} no {AUTO}=create")
    assert JPA_DROP in site.refusal(jar)
    assert goal_of(site.run(jar, accept_differences=JPA_DROP)).migrates == "breaking"


def test_old_release_keeps_serving_if_the_new_jvm_may_refuse_to_start(site):
    site.runs("sticky", "blue_is_guarded yes")
    jar = f"{SHOP}{AUTO}=${{MODE:create}}"
    assert not site.refusal(jar) and not goal_of(site.run(jar)).migrates


def test_report_of_the_running_jvm_outranks_its_jar(site):
    site.runs("sticky", "blue_is_guarded yes", jar=f"{SHOP}{AUTO}=create-drop")
    assert not site.refusal(SHOP)
    site.runs("sticky", "blue_is_guarded yes", f"blue_drops {JPA_DROP} yes {AUTO}=create-drop")
    assert "copy the database" in site.refusal(SHOP)


def test_deploy_that_restarts_nothing_is_not_refused(site, monkeypatch):
    monkeypatch.setattr(Run, "needs_update", lambda *_: False)
    assert not site.refusal(f"{SHOP}{AUTO}=create-drop")


def test_rollback_is_not_refused_for_its_folders(site):
    site.runs("sticky")
    assert announced_app_warnings(site.hosts.run("rollback", app_folders=[UPLOADS])) == []


@pytest.mark.parametrize(
    "running",
    [
        {"jar": f"{SHOP}{AUTO}=create-drop"},
        {"jar": SHOP, "environment": 'SPRING_JPA_HIBERNATE_DDLAUTO="create-drop"\n'},
    ],
)
def test_running_release_that_drops_at_its_stop_needs_a_copy_of_the_database(site, running):
    site.runs("sticky", **running)
    assert "copy the database" in site.refusal(f"{SHOP}{AUTO}=create-drop")
    refusal = site.refusal(f"{SHOP}{AUTO}=validate")
    assert "The running release 0ld" in refusal and "copy the database" in refusal
    copy = {URL: "jdbc:postgresql://db/copy"}
    assert not site.refusal(f"{SHOP}{AUTO}=validate", spring_properties=copy)
    assert not goal_of(site.run(f"{SHOP}{AUTO}=validate", spring_properties=copy)).migrates

    assert not site.refusal(f"{SHOP}{AUTO}=update", **accepted(refusal))
    assert goal_of(site.run(f"{SHOP}{AUTO}=update", migrations="compatible")).migrates == "breaking"


def test_running_release_that_drops_only_at_its_start_can_be_replaced(site):
    site.runs("sticky", jar=f"{SHOP}{AUTO}=create")
    assert not site.refusal(f"{SHOP}{AUTO}=validate")


def test_running_release_that_is_down_drops_nothing_more(site):
    site.runs("sticky", jar=f"{SHOP}{AUTO}=create-drop")
    for facts in site.hosts.all_facts.values():
        facts.remove("blue_process 7")
    assert not site.refusal(f"{SHOP}{AUTO}=update")


def test_running_release_that_cannot_be_read_is_unknown(site):
    site.runs("sticky")
    site.hosts.failing = {"read_release"}
    assert not site.refusal(SHOP, **accepted(site.refusal(SHOP)))


def test_app_without_hibernate_and_folders_costs_no_round_trip(site):
    site.runs("sticky")
    assert not site.refusal(SHOP, [])
    assert not {"read_release", "folder_storage"} & set(site.hosts.given)


@pytest.mark.parametrize(
    ("before", "after", "storage", "is_refused"),
    [
        ((), "clustered", "empty ext4 /dev/a", True),
        (("sticky", HAS_UPLOADS), "clustered", "empty ext4 /dev/a", True),
        (("sticky", HAS_UPLOADS), "clustered", "files nfs4 10.0.0.9:/uploads", False),
        (("sticky", HAS_UPLOADS), "clustered", "files", True),
        (("clustered",), "clustered", "empty ext4 /dev/a", True),
        (("clustered", HAS_UPLOADS), "clustered", "files ext4 /dev/a", False),
        (("clustered", HAS_UPLOADS), "sticky", "files ext4 /dev/a", False),
        ((), "sticky", "empty ext4 /dev/a", False),
    ],
)
def test_folder_that_round_robin_would_hide(site, before, after, storage, is_refused):
    if before:
        site.runs(*before)
    site.stores(storage)
    data = {"app_folders": [UPLOADS], "session_profile": after}
    refusal = site.refusal(**data)
    assert (UPLOADS in refusal) == is_refused
    assert not refusal or not site.refusal("next=release", **data, **accepted(refusal))


def test_new_server_lacks_the_files_and_accepting_that_also_covers_the_swap(site):
    site.runs("sticky", HAS_UPLOADS, on=["app1"])
    site.stores("files ext4 /dev/a")
    in_sticky = accepted(site.refusal(app_folders=[UPLOADS], session_profile="sticky"))
    assert not site.refusal(app_folders=[UPLOADS], session_profile="sticky", **in_sticky)
    assert not site.refusal(app_folders=[UPLOADS], **in_sticky)


def test_hosts_remember_an_accepted_folder_but_not_a_dropped_schema(site, monkeypatch):
    site.runs("sticky", HAS_UPLOADS)
    site.stores("files ext4 /dev/a")
    dropping = f"{SHOP}{AUTO}=create"
    ids = accepted(site.refusal(dropping, app_folders=[UPLOADS]))
    server = LoneServer()

    def record(run, member, script, variables, seconds):
        stored = AcceptedIds(variables["ids"])
        record_accepted.main(server.machine, server.layout, stored)

    monkeypatch.setattr(accepted_before, "required", record)
    accepted_before.remember_accepted(site.run(**ids))
    site.hosts.answers["read_accepted"] = printed(read_accepted.main(server.machine, server.layout))
    refusal = site.refusal(dropping, app_folders=[UPLOADS, "/srv/invoices"])
    assert AUTO in refusal and "/srv/invoices" in refusal and UPLOADS not in refusal


def test_server_may_export_its_folder_to_the_others(site, monkeypatch):
    run = site.run(app_folders=[UPLOADS])
    first, ask = run.cluster.app[0], run.ask

    def answer(server, *asked):
        site.stores("files ext4 /dev/a" if server == first else f"files nfs4 {first.address}:/u")
        return ask(server, *asked)

    monkeypatch.setattr(run, "ask", answer)
    assert not any(UPLOADS in each for each in announced_app_warnings(run))


def test_files_in_the_working_directory_count_but_a_folder_for_logs_does_not(site):
    site.runs("sticky")
    assert not site.refusal(app_folders=["/var/log/shop"])
    state = site.run().paths.app_state
    site.runs("sticky", f"state_file {state}/uploads/a.png", on=["app1"])
    assert f"its own {state}" in site.refusal()


@pytest.mark.parametrize(
    ("profile", "old", "new", "is_refused"),
    [
        ("clustered", [SESSION], [], True),
        ("clustered", [SESSION], [JDBC], True),
        ("sticky", [], [], True),
        ("clustered", [], [], False),
        ("sticky", [JDBC], [JDBC], False),
    ],
)
def test_clustered_without_spring_session(site, profile, old, new, is_refused):
    site.runs(profile, libraries=[BOOT, *old])
    assert bool(site.refusal("", [BOOT, *new])) == is_refused


@pytest.mark.parametrize(("facts", "fails"), [(["blue_can_take yes"], True), ([], False)])
def test_start_fails_if_the_release_has_turned_spring_session_off(site, facts, fails):
    site.runs("clustered", *facts)
    app = Description(True, "Tomcat", "memory", "", [])
    site.hosts.answers["slot"] = printed(SlotReply(started=StartedApp(1, 2, app)))

    def start(**data):
        slot = Slot("app1", "green", state="active", profile=Profile.CLUSTERED)
        return SlotController(site.run(**data)).act(Actions.start, slot)

    problem = start()
    assert bool(problem) == fails
    assert not problem or not start(**settings_in(problem.reason, "no sessions, add"))


@pytest.mark.parametrize(
    ("running", "running_jar", "is_refused"),
    [("secure", OWN_PROFILE, True), ("prod", OWN_PROFILE, False), ("prod", "", True)],
)
def test_default_profile_turns_off_only_what_it_already_does(
    site, running, running_jar, is_refused
):
    site.runs("sticky", environment=f'SPRING_PROFILES_ACTIVE="{running}"\n', jar=running_jar)
    assert bool(site.refusal(f"{OWN_PROFILE}\nnext=release")) == is_refused
    assert not site.refusal(OWN_PROFILE, spring_profiles="prod")


def test_only_a_new_url_that_bypasses_the_operators_database_is_refused(site):
    bypass, url = "spring.flyway.url=jdbc:postgresql://test/shop", "jdbc:postgresql://db/shop"
    environment = f'SPRING_DATASOURCE_URL="{url}"\n'
    site.runs("sticky", environment=environment)
    assert "spring.flyway.url" in site.refusal(bypass, spring_properties={URL: url})
    site.runs("sticky", environment=environment, jar=bypass)
    assert not site.refusal(bypass, spring_properties={URL: url})


@pytest.mark.parametrize(("profile", "is_refused"), [("clustered", True), ("sticky", False)])
def test_swap_must_not_take_away_the_redis_with_the_apps_data(
    site, monkeypatch, profile, is_refused
):
    monkeypatch.setattr(redis_use, "_active_needs", lambda *_: [RedisNeed("shop.Prices")])
    # The JAR is read as if the inventory named no Redis.
    monkeypatch.setattr(redis_use, "own_data_of", lambda *_: None)
    site.runs(profile)
    assert ("shop.Prices" in site.refusal(session_profile="sticky")) == is_refused


def test_caches_that_redis_would_deny_are_refused(site, monkeypatch):
    changes = [redis_use.RequiredAppChange("NOPERM for prices.", "List it.")]
    monkeypatch.setattr(app_harms, "cache_changes", lambda *_: changes)
    site.runs("sticky")
    assert "NOPERM" in (refusal := site.refusal())
    assert not site.refusal(session_profile="sticky")
    assert not site.refusal("next=release", **accepted(refusal))
    changes = [redis_use.RequiredAppChange("NOPERM for stock.", "List it.")]
    assert "stock" in site.refusal(**accepted(refusal))
