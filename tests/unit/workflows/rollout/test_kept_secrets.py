"""A manual rollback to another JAR keeps today's secrets."""

import pytest
import yaml

from roles.agent.queries.read_settings import SettingsFiles
from roles.agent.slots.candidate import file_lines
from roles.agent.slots.environment import with_profile_of
from roles.agent.slots.environment_file import (
    APP_FILES,
    PROFILE,
    Environment,
    environment_text,
    parse_environment,
)
from roles.agent.steps.slot import Actions
from roles.app.files import properties_text
from roles.app.own_files import files_sum
from roles.engine.steps import run as engine_run
from session_cluster.commands.deploy.warnings import announced_old_revision
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.slots import SlotController
from session_cluster.shared.comparison.reading import app_changes
from session_cluster.shared.run.kept_secrets import (
    Configuration,
    earlier_values,
    with_todays_secrets,
)
from session_cluster.shared.run.revision_files import RevisionFiles
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST

DB = "jdbc:postgresql://db/shop"
PEM = '-----BEGIN PRIVATE KEY-----\n{}\nSERVER_PORT="1"\n\\ `\n-----END PRIVATE KEY-----\n'


def revision(variables=None, properties=None, files=None):
    environment = Environment(variables or {}, {PROFILE: "sticky"})
    found = RevisionFiles(environment, properties_text(properties or {}), "", files or {})
    return Configuration(found, {"DECLARED", "DB_LOGIN"}, {"PAY_SK", "THEME"})


def restored_variables(old, today):
    return with_todays_secrets(revision(old), revision(today)).files.environment.variables


@pytest.mark.parametrize(
    ("name", "old", "today"),
    [
        ("DECLARED", "1", "2"),
        ("DECLARED", "leaked", ""),
        ("DECLARED", PEM.format("leaked"), PEM.format("new")),
        ("JWT_SECRET", "leaked", "new"),
        ("SECRET_KEY_BASE", "0a1b2c3d4e", "5f6a7b8c9d"),
        ("AWS_ACCESS_KEY_ID", "A", "B"),
        ("PAY_SK", "sk_live_0123456789abcdefg", "sk_live_gfedcba9876543210"),
        ("QUEUE", "amqp://shop:leaked@queue/a", "amqp://shop:new@queue/a"),
        ("DB_URL", f"{DB}?user=a&password=leaked", f"{DB}?user=a&password=new"),
        ("CHAT_WEBHOOK_URL", "https://chat.example/leaked", "https://chat.example/new"),
        ("JAVA_OPTS", "-Xss1m -Djwt.secret=leaked", "-Xss1m -Djwt.secret=newer"),
    ],
)
def test_secret_keeps_todays_value_and_a_setting_goes_back(name, old, today):
    found = restored_variables({name: old, "COLOUR": "red"}, {name: today, "COLOUR": "blue"})
    assert found == {name: today, "COLOUR": "red"}


@pytest.mark.parametrize(
    ("name", "old", "today"),
    [
        ("TOKEN_VALIDITY", "30m", "8h"),
        ("PASSWORD_MIN_LENGTH", "8", "12"),
        ("REQUIRE_PASSWORD", "false", "true"),
        ("CACHE_BYPASS", "none", "all"),
        ("OAUTH_TOKEN_URI", "https://a.example/token", "https://b.example/token"),
        ("THEME", "summer-2026", "winter-2026"),
        ("QUEUE", "amqp://shop:old@queue", "amqp://shop:new@other"),
        ("QUEUE", "amqp://shop:old@queue", "amqp://other:new@queue"),
        ("JAVA_OPTS", "-Xss1m", "-Xss2m"),
        ("SPRING_DATA_REDIS_PASSWORD", "left to", "the agent"),
    ],
)
def test_other_value_goes_back(name, old, today):
    assert restored_variables({name: old}, {name: today}) == {name: old}


@pytest.mark.parametrize(
    ("secret", "other", "belongs"),
    [
        ("DB_PASSWORD", "DB_URL", True),
        ("DB_PASSWORD", "DB_LOGIN", True),
        ("DB_PASSWORD", "DB_NAME", True),
        ("PGPASSWORD", "SPRING_DATASOURCE_URL", True),
        ("SPRING_DATASOURCE_PASSWORD", "SPRING_DATASOURCE_USERNAME", True),
        ("SMTP_PASSWORD", "SPRING_MAIL_HOST", True),
        ("PAY_API_KEY", "PAY_BASE_URL", True),
        ("API_KEY", "API_URL", True),
        ("OAUTH_CLIENT_SECRET", "OAUTH_CLIENT_ID", True),
        ("SERVER_SSL_KEYSTOREPASSWORD", "SERVER_SSL_KEYSTORE", True),
        ("JWT_SECRET", "DB_URL", False),
        ("DB_PASSWORD", "REPORTS_DB_URL", False),
        ("DB_PASSWORD", "DB_POOL_SIZE", False),
        ("APP_SECRET", "APP_URL", False),
        ("SECRET_KEY", "SERVER_PORT", False),
    ],
)
def test_secret_goes_back_with_its_own_url_or_user(secret, other, belongs):
    found = restored_variables({secret: "old", other: "a"}, {secret: "new", other: "b"})
    assert found == {secret: "old" if belongs else "new", other: "a"}


def test_options_of_a_url_are_no_other_account():
    old, today = {"DB_URL": DB, "DB_PASS": "old"}, {"DB_URL": f"{DB}?ssl=true", "DB_PASS": "new"}
    assert restored_variables(old, today) == {"DB_URL": DB, "DB_PASS": "new"}


@pytest.mark.parametrize(("url", "expected"), [(DB, "new"), (f"{DB}2", "old")])
def test_placeholder_ties_a_variable_to_its_account(url, expected):
    def of(password, url):
        return revision({"X": password}, {"spring.datasource": {"password": "${X}", "url": url}})

    files = with_todays_secrets(of("old", DB), of("new", url)).files
    assert files == of(expected, DB).files


def test_added_secret_stays_and_a_removed_one_returns_with_a_warning():
    old = revision({"PAY_KEY": "removed"})
    today = revision({"JWT_SECRET": "added", "DB_URL": DB, "DB_PASSWORD": "of another database"})
    files = with_todays_secrets(old, today).files
    assert files.environment.variables == {"PAY_KEY": "removed", "JWT_SECRET": "added"}
    assert earlier_values(Configuration(files, set(), set()), today) == ["PAY_KEY"]


def test_secret_in_properties_is_replaced_also_if_it_has_moved():
    old = revision({}, {"jwt": {"secret": "leaked", "ttl": 1}, "users": [{"password": "leaked"}]})
    today = revision({"JWT_SECRET": "new"}, {"jwt.ttl": 2, "users": [{"password": "other"}]})
    assert yaml.safe_load(with_todays_secrets(old, today).files.properties) == {
        "jwt": {"secret": "new", "ttl": 1},
        "users": [{"password": "other"}],
    }


def test_key_files_stay_with_their_certificates():
    def files(text):
        return {
            "application.yml": f"jwt.secret: {text}",
            "keystore.p12": text,
            "logo.svg": text,
            "mail.conf": f"host=mail\npassword={text}",
            "tls.crt": f"-----BEGIN CERTIFICATE-----\n{text}",
            "tls.pem": PEM.format(text),
        }

    old, today = ({name: t.encode() for name, t in files(e).items()} for e in ("leaked", "newer"))
    restored = with_todays_secrets(revision(files=old), revision(files=today)).files
    assert restored.app_files == today | {"logo.svg": b"leaked"}
    assert restored.environment.note(APP_FILES) == files_sum(restored.app_files)


def test_secret_in_a_file_with_other_changes_is_overridden():
    text = "users[0].name=a\nusers[0].password={0}\njwt.secret={0}\ncolour={0}"
    old, today = (
        revision(files={"application.properties": text.format(each).encode()})
        for each in ("leaked", "new")
    )
    restored = with_todays_secrets(old, today).files
    assert restored.app_files == old.files.app_files
    assert yaml.safe_load(restored.properties) == {
        "jwt.secret": "new",
        "users[0].name": "a",
        "users[0].password": "new",
    }
    assert not with_todays_secrets(Configuration(restored, set(), set()), today).kept


def test_secret_of_several_lines_survives_the_merge_of_two_profiles():
    key = {"SPRING_SSL_BUNDLE_PEM_REDIS_KEY": PEM.format("one")}
    clustered = revision(key).files.environment.with_notes({PROFILE: "clustered"})
    merged = with_profile_of(revision({"A": "b"}).files.environment, clustered)
    assert parse_environment(environment_text(merged)) == ({**key, "A": "b"}, clustered.notes)


@pytest.fixture
def rollback(monkeypatch):
    """Return a function that plans a rollback of app1 and app2, and the hosts."""
    hosts = AnsweringHosts(monkeypatch)

    def plan(running, *more_facts, in_slot="leaked"):
        def run_script(host, script, variables, timeout=None):
            if script.name == "read_settings":
                secret = "leaked" if variables["revision"] else "today"
                secret = in_slot if variables["slot"] else secret
                text = environment_text(revision({"JWT_SECRET": secret}).files.environment)
                lines = file_lines({"environment": text.encode()})
                hosts.answers[script.name] = printed(SettingsFiles(lines))
            return hosts.run_script(host, script, variables, timeout)

        monkeypatch.setattr(engine_run, "run_script", run_script)
        facts = [*FRESH_HOST.splitlines(), f"revision {running}", "healthy sum", *more_facts]
        for name in ("0ld.1", running):
            release = name.rpartition(".")[0]
            facts += [
                f"history {name}",
                f"installed {release}",
                f"revisions {name} {release} 1 sticky",
            ]
        hosts.all_facts |= {"app1": facts, "app2": facts}
        return hosts.run("rollback", session_profile="sticky")

    return plan, hosts


def sent_environment(run, hosts, is_recovery=False):
    SlotController(run, is_recovery).act(Actions.start, Slot("app1", "blue"))
    return parse_environment(hosts.given["slot"]["environment"]).variables


def test_rollback_to_another_jar_sends_todays_secret_and_plans_no_change(rollback):
    plan, hosts = rollback
    run = plan("2ew.1")
    assert sent_environment(run, hosts) == {"JWT_SECRET": "today"}
    assert not [line for each in app_changes(run) for line in each.sentences()]
    assert not list(announced_old_revision(run))
    assert sent_environment(run, hosts, is_recovery=True) == {}


@pytest.mark.parametrize("running", ["0ld.2", "0ld-v1.2.1"])
def test_rollback_of_settings_alone_undoes_a_secret(rollback, running):
    plan, hosts = rollback
    run = plan(running)
    assert sent_environment(run, hosts) == {}
    (warning,) = announced_old_revision(run)
    assert "earlier values of JWT_SECRET." in warning


@pytest.mark.parametrize("secret", ["leaked", "today"])
def test_draining_jvm_is_reused_only_with_todays_secret(rollback, secret):
    slot = ("state draining", "revision 0ld.1", "profile sticky", "is_fresh yes")
    run = rollback[0]("2ew.1", *(f"blue_{each}" for each in slot), in_slot=secret)
    server = run.cluster.app[0]
    assert run.decision.is_desired(server, run.facts(server).slot("draining")) == (
        secret == "today"
    )
