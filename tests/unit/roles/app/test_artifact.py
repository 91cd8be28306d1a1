"""JARs that can be deployed, and their releases."""

from errno import EACCES
from hashlib import sha256
from os import strerror
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile

import pytest

from roles.app import archive
from roles.app.artifact import read_artifact
from roles.engine.errors import RefusedError
from tests.unit.doubles.jars import write_jar

# The length of a ZIP entry's header, without the entry's name.
ZIP_HEADER = 30
NO_FILE, NO_JAR = "there is no such file", "is not a JAR"


def refusal(path: Path) -> str:
    with pytest.raises(RefusedError) as refused:
        read_artifact(path)
    message = str(refused.value)
    assert message.startswith(f"app_jar is {str(path)!r}: ")
    return message


def test_missing_jar_is_refused(tmp_path: Path) -> None:
    assert f"{NO_FILE}. Build it" in refusal(tmp_path / "site.jar")


def test_folder_is_refused(tmp_path: Path) -> None:
    assert NO_FILE in refusal(tmp_path)


def test_file_that_is_not_a_zip_is_refused(tmp_path: Path) -> None:
    path = tmp_path / "site.jar"
    path.write_bytes(b"not a ZIP archive")
    assert f"{NO_JAR} (no ZIP archive, no META-INF/MANIFEST.MF, or damaged)" in refusal(path)


def test_truncated_jar_is_refused(tmp_path: Path) -> None:
    path = write_jar(tmp_path / "site.jar")
    path.write_bytes(path.read_bytes()[:-30])
    assert NO_JAR in refusal(path)


def test_zip_without_manifest_is_refused(tmp_path: Path) -> None:
    path = tmp_path / "site.zip"
    with ZipFile(path, "w") as archive:
        archive.writestr("readme.txt", "Main-Class: a.B")
    assert NO_JAR in refusal(path)


@pytest.mark.parametrize(
    "manifest",
    [
        "Manifest-Version: 1.0\r\n",
        "X-Main-Class: a.B\r\n",
        "Note: Main-Class: a.B\r\n",
        "Note: a\r\n Main-Class: a.B\r\n",
        "Main-Class:\r\n",
        # Belongs to a single entry, not to the JAR.
        "Manifest-Version: 1.0\r\n\r\nName: a\r\nMain-Class: a.B\r\n",
    ],
)
def test_jar_without_main_class_is_refused(tmp_path: Path, manifest: str) -> None:
    path = write_jar(tmp_path / "site.jar", manifest=manifest)
    assert "has no Main-Class. Deploy the executable JAR" in refusal(path)


@pytest.mark.parametrize(
    "manifest", ["A: b\nMain-Class: a.B\n", "A: b\rMain-Class: a.B\r", "MAIN-CLASS: a.B\r\n\r\n"]
)
def test_main_class_is_read_as_by_java(tmp_path: Path, manifest: str) -> None:
    assert read_artifact(write_jar(tmp_path / "site.jar", manifest=manifest)).size > 0


def test_jar_with_too_long_path_is_refused(tmp_path: Path) -> None:
    message = refusal(tmp_path / ("a" * 300))
    assert "(File name too long)" in message


def test_unreadable_jar_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def denied(path: Path) -> ZipFile:
        raise PermissionError(EACCES, strerror(EACCES), str(path))

    monkeypatch.setattr(archive, "ZipFile", denied)
    path = write_jar(tmp_path / "site.jar")
    assert "the file can't be read (Permission denied). Make it readable" in refusal(path)


def test_jar_with_corrupt_manifest_is_refused(tmp_path: Path) -> None:
    path = tmp_path / "site.jar"
    with ZipFile(path, "w", ZIP_DEFLATED) as archive:
        archive.writestr("META-INF/MANIFEST.MF", "Main-Class: a.B\r\n" * 9)
    content = bytearray(path.read_bytes())
    data = len("META-INF/MANIFEST.MF") + ZIP_HEADER
    content[data : data + 4] = b"\xff" * 4
    path.write_bytes(content)
    assert NO_JAR in refusal(path)


def test_release_is_named_after_checksum_of_jar(tmp_path: Path) -> None:
    path = write_jar(tmp_path / "site.jar")
    content = path.read_bytes()
    artifact = read_artifact(path)
    assert artifact.sha256 == sha256(content).hexdigest()
    assert artifact.size == len(content)
    release = artifact.release("")
    assert len(release) == 12 and artifact.sha256.startswith(release)


def test_release_depends_on_content_of_jar_but_not_on_its_name(tmp_path: Path) -> None:
    first = read_artifact(write_jar(tmp_path / "a.jar", content=b"site 1"))
    changed = read_artifact(write_jar(tmp_path / "b.jar", content=b"site 2"))
    (tmp_path / "renamed.jar").write_bytes((tmp_path / "a.jar").read_bytes())
    renamed = read_artifact(tmp_path / "renamed.jar")
    assert first.size == changed.size and first.release("") != changed.release("")
    assert first.release("") == renamed.release("")


def test_label_is_appended_to_release_name(tmp_path: Path) -> None:
    artifact = read_artifact(write_jar(tmp_path / "site.jar"))
    assert artifact.release("v2-3") == f"{artifact.release('')}-v2-3"
