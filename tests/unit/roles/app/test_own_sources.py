"""An app's own spring.main.sources are kept next to slot.xml, wherever they are set."""

import json

import pytest

from roles.app.artifact import read_artifact
from roles.app.files import render_environment
from tests.unit.doubles.environments import APP1, PEERS, app_settings, variables_in
from tests.unit.doubles.jars import write_app

JSON, SOURCES = "SPRING_APPLICATION_JSON", "spring.main.sources"
MERGED = {SOURCES: "a.B,c.D${SLOT_SOURCES:}"}


def rendered(folder, packaged="", secrets=None, **settings):
    jar = read_artifact(write_app(folder / "app.jar", application=packaged))
    return render_environment(app_settings(**settings), APP1, PEERS, secrets or {}, jar)


@pytest.mark.parametrize(
    "given",
    [
        {"spring_properties": {SOURCES: "a.B, c.D"}},
        {"spring_properties": {"spring": {"main": {"sources": ["a.B", "c.D"]}}}},
        {"spring_properties": {"spring.main": {"Sources[0]": "a.B", "Sources[1]": "c.D"}}},
        {"app_environment": {"SPRING_MAIN_SOURCES": "a.B,c.D"}},
        {"app_environment": {"SPRING_MAIN_SOURCES_0": "a.B", "SPRING_MAIN_SOURCES_1": "c.D"}},
        {"app_environment": {JSON: json.dumps({SOURCES: ["a.B", "c.D"]})}},
        {"app_java_opts": f"-D{SOURCES}=a.B,c.D", "packaged": f"{SOURCES}=overridden"},
        {"secrets": {"SPRING_MAIN_SOURCES": "a.B,c.D"}},
        {"packaged": f"{SOURCES}=a.B,${{second:c.D}}"},
    ],
)
def test_own_sources_are_merged(tmp_path, given):
    text = rendered(tmp_path, **given)
    (line,) = (each for each in text.splitlines() if each.startswith(JSON))
    assert json.loads(variables_in(line)[JSON]) == MERGED


def test_other_properties_in_the_json_stay(tmp_path):
    own = {"shop": {"key": "s3cret"}}
    text = rendered(tmp_path, f"{SOURCES}=a.B,c.D", {JSON: json.dumps(own)})
    assert json.loads(variables_in(text)[JSON]) == own | MERGED


@pytest.mark.parametrize(
    "properties",
    [
        {"shop.domain.sources": "a"},
        {"shop": {"cart": {"persistent": True}}},
        {"server.servlet.session.persistent": True},
        {SOURCES: None},
    ],
)
def test_other_apps_keep_their_environment_and_so_do_not_restart(tmp_path, properties):
    settings = {"session_profile": "sticky"}
    plain = rendered(tmp_path, **settings)
    assert rendered(tmp_path, spring_properties=properties, **settings) == plain
    assert JSON not in plain
