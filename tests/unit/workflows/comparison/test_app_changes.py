"""The plan names changed settings without their values, and a live secret never just goes empty."""

from itertools import count

import pytest

from roles.agent.queries.read_settings import SettingsFiles
from roles.agent.slots.candidate import file_lines
from roles.app.own_files import read_app_files
from session_cluster.shared.comparison.guards import destruction_error
from session_cluster.shared.comparison.reading import app_changes
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST

LIVE = {
    "exported": "hunter1",
    "env": 'PAY="hunter2\nNO_NAME=\\"x"\nQUEUE=amqp://shop:hunter3@queue',
    "files": {"key.p12": "hunter4", "application.yml": "shop.token: hunter5"},
    "app_environment": {"API_KEY": "hunter6", "BANNER": "hunter7"},
    "spring_properties": {"db": {"password": "hunter8"}},
}


@pytest.fixture
def deploy(tmp_path, monkeypatch):
    """Return a function that makes a run with these changes, against a site that has LIVE."""
    hosts, numbers = AnsweringHosts(monkeypatch), count()

    def run(exported, env, files, **data):
        (folder := tmp_path / str(next(numbers))).mkdir()
        for name, text in {"app.env": env, **files}.items():
            (folder / name).write_text(text)
        monkeypatch.setenv("MAIL", exported)
        paths = {name: folder / name for name in files}
        return hosts.run(
            app_secrets=["MAIL"], app_env_file=folder / "app.env", app_files=paths, **data
        )

    first = run(**LIVE)
    texts = first.decision.revision_files(first.cluster.app[0])
    stored = {name.removesuffix("_text"): text.encode() for name, text in texts.items()}
    stored |= {
        f"files/{name}": each for name, each in read_app_files(first.settings.app_files).items()
    }
    hosts.answers["read_settings"] = printed(SettingsFiles(file_lines(stored)))
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *RUNNING]
    return lambda **changes: run(**LIVE | changes)


@pytest.mark.parametrize(
    ("changes", "plan"),
    [
        ({}, ""),
        ({"session_profile": "sticky"}, ""),
        (
            {"exported": "new", "env": "NEW="},
            "Variables: ~ MAIL   + NEW   - PAY   - QUEUE",
        ),
        ({"app_environment": {"BANNER": ""}}, "Variables: ~ BANNER   - API_KEY"),
        ({"spring_properties": {"db.password": "hunter8", "a": 1}}, "Properties: + a"),
        (
            {"files": {"application.yml": "shop.token: new"}},
            "Properties: ~ shop.token Files: ~ application.yml   - key.p12",
        ),
        (
            {"spring_profiles": "eu"},
            "Variables: ~ SPRING_PROFILES_ACTIVE (prod → eu)   "
            "- SESSION_CLUSTER_DEFAULT_PROFILE (1)",
        ),
        ({"app_java_opts": "-Dkey=new"}, "Variables: ~ JAVA_OPTS"),
        ({"app_heap_percent": 40}, "Service: ~ app_heap_percent (50 → 40)"),
    ],
)
def test_ordinary_edit_is_named_and_allowed(deploy, changes, plan):
    run = deploy(**changes)
    (change,) = app_changes(run)
    assert " ".join(change.sentences()) == plan
    assert destruction_error(run) == ""


@pytest.mark.parametrize(
    ("changes", "names"),
    [
        ({"exported": ""}, "MAIL"),
        ({"exported": " \n"}, "MAIL"),
        ({"env": "PAY=''"}, "PAY"),
        ({"env": "# nothing\n"}, "PAY,QUEUE"),
        ({"env": "QUEUE=amqp://shop:@queue"}, "QUEUE"),
        ({"env": "DB_PASSWORD="}, "DB_PASSWORD"),
        ({"files": {"key.p12": "\n"}}, "key.p12"),
        ({"files": {"application.yml": "shop.token:"}}, "shop.token"),
        ({"app_environment": {"API_KEY": ""}}, "API_KEY"),
        ({"spring_properties": {"db.password": None}}, "db.password"),
    ],
)
def test_emptied_secret_is_refused_with_a_way_through(deploy, changes, names):
    error = destruction_error(deploy(**changes, allow_empty="OTHER"))
    assert error.endswith(f"--data allow_empty={names}.") and "hunter" not in error
    assert destruction_error(deploy(**changes, allow_empty=names)) == ""
