"""A rollback brings no replaced secret back, but undoes a wrong one."""

from unittest.mock import Mock

import pytest

from roles.agent.slots.environment import EXCLUDE, KIT_EXCLUSIONS, with_profile_of
from roles.agent.slots.environment_file import (
    APP_FILES,
    PROFILE,
    SECRETS,
    Environment,
    environment_text,
    parse_environment,
)
from roles.agent.steps.slot import Actions
from roles.app.own_files import files_sum
from session_cluster.commands.deploy.warnings import announced_old_revision
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Goal, Problem, Slot, Step, StepError
from session_cluster.rollout.recovery import Recovery
from session_cluster.rollout.slots import SlotController
from session_cluster.shared.comparison.reading import app_changes
from tests.unit.doubles.stored_revisions import SiteWithHistory, Stored

DB = "jdbc:postgresql://db/shop"
PEM = '-----BEGIN PRIVATE KEY-----\n{}\nSERVER_PORT="1"\n\\ `\n-----END PRIVATE KEY-----\n'
LEAKED, NEW = {"KEY": "leaked"}, {"KEY": "new"}
ISSUER = "spring.security.oauth2.client.provider.sso.issuer-uri"


@pytest.fixture
def site(monkeypatch):
    return SiteWithHistory(monkeypatch)


def restored(site, **data):
    """Return the files of a rollback, which must not be refused."""
    assert not site.refusal(**data)
    run = site.rollback(**data)
    return run.decision.restoration.restored(run.cluster.app[0]).files


def variables(site, **data):
    return restored(site, **data).environment.variables


@pytest.mark.parametrize("value", ["new", "", PEM.format("new")])
@pytest.mark.parametrize(
    ("old", "today"),
    [
        ({}, {"DB_PORT": "5432"}),
        ({"DB_USER": "a", "DB_HOST": "a"}, {"DB_USER": "b", "DB_HOST": "b"}),
        ({"DB_URL": DB}, {"DB_URL": "jdbc:postgresql://db:5432/shop?ssl=true"}),
        ({"ROUTING_KEY": "a", "API_TOKEN": "a"}, {"ROUTING_KEY": "b", "API_TOKEN": "b"}),
    ],
)
def test_declared_secret_stays_and_all_else_goes_back(site, old, today, value):
    site.has_deployed(
        Stored("a.1", {"DB_PASSWORD": "leaked"}, old, {"mq.routing-key": "a"}),
        Stored("b.1", {"DB_PASSWORD": value}, today, {"mq.routing-key": "b"}),
    )
    assert variables(site) == old | {"DB_PASSWORD": value}
    assert '"mq.routing-key": "a"' in restored(site).properties


def test_deploy_notes_the_declared_names_in_the_revision(site, tmp_path, monkeypatch):
    (tmp_path / "app.env").write_text("IN_FILE=1")
    monkeypatch.setenv("EXPORTED", "2")
    run = site.run(
        app_secrets=["EXPORTED"], app_env_file=str(tmp_path / "app.env"), app_environment={"A": "b"}
    )
    text = run.decision.revision_files(run.cluster.app[0])["environment"]
    assert parse_environment(text).note(SECRETS) == "EXPORTED IN_FILE"


def test_settings_declare_the_secrets_of_revisions_from_an_earlier_kit(site, tmp_path):
    site.has_deployed(Stored("a.1", variables=LEAKED), Stored("b.1", variables=NEW))
    assert variables(site, app_secrets=["KEY"]) == NEW
    assert restored(site, app_secrets=["KEY"]).environment.note(SECRETS) == "KEY"

    file = tmp_path / "app.env"
    assert "provide the file" in site.refusal(app_env_file=str(file))
    assert variables(site, app_secrets=["KEY"], app_env_file="") == NEW
    file = file.with_name("provided.env")
    file.write_text("KEY=whatever")
    assert variables(site, app_env_file=str(file)) == NEW


def test_rollback_needs_no_env_file_if_the_revision_has_noted_its_secrets(site, tmp_path):
    site.has_deployed(Stored("a.1", variables=LEAKED), Stored("b.1", NEW))
    assert variables(site, app_env_file=str(tmp_path / "missing.env")) == NEW


def test_exclusions_go_back_with_their_profile(site):
    site.has_deployed(Stored("a.1", {EXCLUDE: "sticky"}), Stored("b.1", {EXCLUDE: "clustered"}))
    assert variables(site) == {EXCLUDE: "sticky"}


@pytest.mark.parametrize(("undone", "data"), [(1, {}), (0, {"release": "a.1"})])
def test_secret_that_was_replaced_before_a_later_release_stays(site, undone, data):
    site.has_deployed(Stored("a.1", LEAKED), Stored("a.2", NEW), Stored("b.2", NEW), undone=undone)
    assert site.rollback(**data).decision.revision == "a.1" and variables(site, **data) == NEW


def test_removed_secret_returns_with_its_last_value_and_a_warning(site):
    site.has_deployed(Stored("a.1", LEAKED), Stored("a.2", NEW), Stored("b.3"))
    assert variables(site, release="a.1") == NEW
    (warning,) = announced_old_revision(site.rollback(release="a.1"))
    assert "earlier values of KEY." in warning


def test_secret_that_was_replaced_under_another_name_needs_a_decision(site):
    site.has_deployed(Stored("a.1", LEAKED), Stored("b.2", {"OTHER": "leaked"}))
    assert not site.refusal()
    site.has_deployed(Stored("a.1", LEAKED), Stored("b.2", {"OTHER": "new"}))
    assert "earlier value of KEY" in site.refusal()
    assert variables(site, **site.accepted(site.refusal())) == LEAKED | {"OTHER": "new"}


def test_new_secret_is_not_sent_to_an_earlier_server(site):
    old, new = "https://old.example/realm", "https://new.example/realm"
    site.has_deployed(
        Stored("a.1", LEAKED, {}, {ISSUER: old}), Stored("b.2", NEW, {}, {ISSUER: new})
    )
    assert ISSUER in (refusal := site.refusal()) and "KEY" in refusal
    assert variables(site, **site.accepted(refusal)) == NEW

    site.has_deployed(Stored("a.1", NEW, {}, {ISSUER: old}), Stored("b.2", NEW, {}, {ISSUER: new}))
    assert old in restored(site).properties

    site.has_deployed(Stored("a.1", LEAKED | {"URL": old}), Stored("b.2", NEW | {"URL": new}))
    assert variables(site) == NEW | {"URL": new}


def test_keys_stay_with_their_certificates_whatever_their_names(site):
    def files(text):
        keys = {
            "a": b"\x30\x82" + text,
            "b": b"\xfe\xed\xfe\xed" + text,
            "c": b"-----BEGIN CERTIFICATE-----\n" + text,
            "d": b'{"private_key": "-----BEGIN PRIVATE KEY-----' + text,
        }
        return keys, {"routing-key.txt": text, "application.yml": b"a: '-----BEGIN %s'" % text}

    (old_keys, old_others), (keys, others) = files(b"old"), files(b"new")
    site.has_deployed(
        Stored("a.1", files=old_keys | old_others), Stored("b.2", files=keys | others)
    )
    found = restored(site)
    assert found.app_files == keys | old_others
    assert found.environment.note(APP_FILES) == files_sum(dict(sorted(found.app_files.items())))


def test_secret_of_several_lines_survives_the_merge_of_two_profiles():
    key = {"SPRING_SSL_BUNDLE_PEM_REDIS_KEY": PEM.format("one")}
    clustered = Environment(key, {PROFILE: "clustered"})
    merged = with_profile_of(Environment({"A": "b"}, {PROFILE: "sticky"}), clustered)
    assert parse_environment(environment_text(merged)) == ({**key, "A": "b"}, clustered.notes)


@pytest.mark.parametrize("name", [KIT_EXCLUSIONS, EXCLUDE], ids=["now", "stored by 0.8.0"])
def test_kits_exclusions_follow_the_draining_profile(name):
    sticky = Environment({name: "Session"}, {PROFILE: "sticky"})
    clustered = Environment({}, {PROFILE: "clustered"})
    assert with_profile_of(clustered, sticky) == sticky
    assert with_profile_of(sticky, clustered) == clustered


def sent_environment(run, site, is_recovery=False):
    SlotController(run, is_recovery).act(Actions.start, Slot("app1", "blue"))
    return parse_environment(site.given["slot"]["environment"]).variables


def test_rollback_to_another_jar_sends_todays_secret_and_plans_no_change(site):
    site.has_deployed(Stored("a.1", LEAKED), Stored("b.2", NEW))
    run = site.rollback()
    assert sent_environment(run, site) == NEW
    assert not [line for each in app_changes(run) for line in each.sentences()]
    assert not list(announced_old_revision(run))
    assert sent_environment(run, site, is_recovery=True) == {}


@pytest.mark.parametrize("running", ["a.2", "a-v1.2.2"])
def test_rollback_undoes_a_deploy_that_has_changed_only_secrets(site, running):
    site.has_deployed(Stored("a.1", {"KEY": "right"}), Stored(running, {"KEY": "wrong"}))
    assert variables(site) == {"KEY": "right"}
    (warning,) = announced_old_revision(site.rollback())
    assert "earlier values of KEY." in warning


@pytest.mark.parametrize(
    ("later", "undone", "data"),
    [
        ([Stored("a.2", NEW, {"DB_PORT": "5432"})], 0, {}),
        ([Stored("a.2", NEW), Stored("a.3", NEW, {"A": "b"})], 1, {}),
        ([Stored("b.2", NEW), Stored("a.3", NEW)], 0, {"release": "a.1"}),
    ],
)
def test_other_rollback_of_settings_brings_a_secret_back_only_on_request(site, later, undone, data):
    site.has_deployed(Stored("a.1", LEAKED), *later, undone=undone)
    assert "earlier value of KEY" in (refusal := site.refusal(**data))
    assert variables(site, **data, **site.accepted(refusal)) == LEAKED


def test_rollback_of_settings_that_have_only_added_a_secret_is_not_refused(site):
    site.has_deployed(Stored("a.1"), Stored("a.2", NEW, {"A": "b"}))
    assert variables(site) == {}


@pytest.mark.parametrize("secret", [LEAKED, NEW])
def test_draining_jvm_is_reused_only_with_todays_secret(site, secret):
    site.has_deployed(Stored("a.1", LEAKED), Stored("b.2", NEW))
    site.in_slots["green"] = Stored("a.1", secret)
    slot = ("state draining", "revision a.1", "profile sticky", "is_fresh yes")
    site.all_facts["app1"] += [f"green_{each}" for each in slot]
    run = site.rollback()
    server = run.cluster.app[0]
    assert run.decision.is_desired(server, run.facts(server).slot("draining")) == (secret == NEW)


@pytest.mark.parametrize("exported", ["leaked", "new"])
def test_failed_deploy_says_that_it_has_not_replaced_a_secret(site, monkeypatch, exported):
    site.has_deployed(Stored("a.1", LEAKED))
    monkeypatch.setenv("KEY", exported)
    failed = Mock(goal=Goal("run", (8080,)), planned_migration="", start_pages=None)
    error = StepError(Step(Action.START), [Problem("app1", "it crashes")])
    recovery = Recovery(site.run(app_secrets=["KEY"]), Mock())
    said = " ".join(recovery.recover(failed, error))
    assert ("still has the earlier value of KEY" in said) == (exported == "new")
