"""The order of precedence of the Spring properties in a JAR."""

from pathlib import Path
from zipfile import ZipFile

from roles.app.artifact import Artifact, read_artifact
from roles.app.environment import app_environment, packaged_exclusions
from tests.unit.doubles.environments import APP1, PEERS, app_settings
from tests.unit.doubles.jars import write_jar

FOLDER = "BOOT-INF/classes/"


def artifact(folder: Path, files: dict[str, str], classes: str = FOLDER) -> Artifact:
    path = write_jar(folder / "shop.jar")
    with ZipFile(path, "a") as archive:
        for name, text in files.items():
            archive.writestr(f"{classes}{name}", text)
    return read_artifact(path)


def test_last_document_of_a_file_wins(tmp_path: Path) -> None:
    parts = "spring.autoconfigure.exclude: a.First\n---\nspring.autoconfigure.exclude: a.Last\n"
    jar = artifact(tmp_path, {"application.yml": parts})
    assert packaged_exclusions(jar, app_settings()) == ["a.Last"]


def test_exclusions_are_read_from_the_file_that_spring_prefers(tmp_path: Path) -> None:
    files = {
        "application-prod.yml": "spring.autoconfigure.exclude: a.Profile",
        "application.yml": "spring.autoconfigure.exclude: a.Plain",
        "config/application.yml": "spring.autoconfigure.exclude: a.Config",
    }
    jar = artifact(tmp_path, files)
    assert packaged_exclusions(jar, app_settings()) == ["a.Profile"]
    assert packaged_exclusions(jar, app_settings(spring_profiles="")) == ["a.Config"]
    # The operator's own list overrides them.
    settings = app_settings(
        session_profile="sticky", spring_properties={"spring.autoconfigure.exclude": "a.Own"}
    )
    environment = app_environment(settings, APP1, PEERS, jar)
    assert environment["SPRING_AUTOCONFIGURE_EXCLUDE"].endswith(",a.Own")
