"""The kit doesn't judge an app by files that Spring ignores."""

import pytest

from roles.app.artifact import read_artifact
from roles.app.configuration import Configuration
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.jars import write_app

LOCATION = "-Dspring.config.location="


@pytest.mark.parametrize(
    ("settings", "read"),
    [
        ({"app_java_opts": f"{LOCATION}classpath:/team/live.yml"}, ["files"]),
        ({"app_java_opts": f"{LOCATION}classpath:/application-live.yml"}, ["files"]),
        ({"app_java_opts": f"{LOCATION}/etc/a.yml,classpath:/application.yml"}, ["jar", "files"]),
        ({"app_java_opts": f"{LOCATION}optional:classpath:/;file:./"}, ["jar", "files"]),
        ({"app_java_opts": "-Dspring.config.name=live"}, []),
        ({"app_environment": {"SPRING_CONFIG_NAME": "live"}}, []),
        ({"app_environment": {"SPRING_CONFIG_NAME": "application,live"}}, ["jar", "files"]),
        # Spring has chosen its files by the time it reads this one.
        ({"spring_properties": {"spring.config.name": "live"}}, ["jar", "files"]),
    ],
)
def test_launch_options_turn_the_usual_files_off(tmp_path, settings, read):
    artifact = read_artifact(write_app(tmp_path / "shop.jar", application="jar=1"))
    (tmp_path / "own.yml").write_text("files: 1")
    app_files = {"application.yml": str(tmp_path / "own.yml")}

    configuration = Configuration(artifact, app_settings(app_files=app_files, **settings), {})

    assert [name for name in ("jar", "files") if configuration.value(name)] == read
