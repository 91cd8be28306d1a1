"""The order of precedence of the Spring properties in a JAR."""

from pathlib import Path
from zipfile import ZipFile

from roles.app.artifact import Artifact, read_artifact
from roles.app.configuration import Configuration
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.jars import write_jar

FOLDER = "BOOT-INF/classes/"


def artifact(folder: Path, files: dict[str, str], classes: str = FOLDER) -> Artifact:
    path = write_jar(folder / "shop.jar")
    with ZipFile(path, "a") as archive:
        for name, text in files.items():
            archive.writestr(f"{classes}{name}", text)
    return read_artifact(path)


def exclusions(jar: Artifact, **settings: object) -> list[str]:
    return Configuration(jar, app_settings(**settings), {}).values("spring.autoconfigure.exclude")


def test_last_document_of_a_file_wins(tmp_path: Path) -> None:
    parts = "spring.autoconfigure.exclude: a.First\n---\nspring.autoconfigure.exclude: a.Last\n"
    jar = artifact(tmp_path, {"application.yml": parts})
    assert exclusions(jar) == ["a.Last"]


def test_exclusions_are_read_from_the_file_that_spring_prefers(tmp_path: Path) -> None:
    files = {
        "application-prod.yml": "spring.autoconfigure.exclude: a.Profile",
        "application.yml": "spring.autoconfigure.exclude: a.Plain",
        "config/application.yml": "spring.autoconfigure.exclude: a.Config",
    }
    jar = artifact(tmp_path, files)
    assert exclusions(jar) == ["a.Profile"]
    assert exclusions(jar, spring_profiles="") == ["a.Config"]
