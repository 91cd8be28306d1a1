"""A release is shown with the version from its build."""

from zipfile import ZipFile

import pytest

from roles.app.artifact import read_artifact
from roles.app.versions import with_version
from tests.unit.doubles.unpacking_server import UnpackingServer

POM = "META-INF/maven/com.acme/{}/pom.properties"
BUILD_INFO = "BOOT-INF/classes/META-INF/build-info.properties"


@pytest.mark.parametrize(
    ("manifest", "files", "version"),
    [
        ("Implementation-Version: 1.4.0-SNAPSHOT\r\n", {}, "1.4.0-SNAPSHOT"),
        ("Implementation-Version: 2\n", {POM.format("shop"): "version=1"}, "2"),
        ("", {BUILD_INFO: "build.name=shop\r\nbuild.version=1.5+7\r\n"}, "1.5+7"),
        ("", {POM.format("shop"): "#Maven\nversion=1.6\n"}, "1.6"),
        ("", {POM.format("shop"): "version=1", POM.format("library"): "version=2"}, ""),
        ("Spring-Boot-Version: 4.1.2\n\nName: a/\nImplementation-Version: 3\n", {}, ""),
        ("Implementation-Version: unspecified\n", {}, ""),
        ("Implementation-Version: 1\x1b[2J\n", {}, ""),
        ("Implementation-Version: ${revision}\n", {}, ""),
    ],
)
def test_version_is_read(tmp_path, manifest, files, version):
    with ZipFile(tmp_path / "app.jar", "w") as archive:
        archive.writestr("META-INF/MANIFEST.MF", f"Main-Class: a.B\n{manifest}")
        for name, text in files.items():
            archive.writestr(name, text)
    assert read_artifact(tmp_path / "app.jar").version == version


def test_release_without_a_version_shows_its_checksum():
    assert [with_version(each, {"a1": "1.4"}) for each in ("a1", "b2")] == ["1.4 (a1)", "b2"]


def test_server_keeps_the_version_with_the_release(tmp_path):
    server = UnpackingServer(tmp_path)
    server.version = "1.4.0"
    assert server.unpack().succeeded
    assert (server.release / "version").read_text() == "1.4.0\n"
