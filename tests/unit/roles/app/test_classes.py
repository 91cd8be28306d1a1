"""The type of a JAR, and the Java version that its classes need."""

from pathlib import Path

import pytest

from roles.app.artifact import JAR, WAR, read_artifact
from tests.unit.doubles.jars import write_jar

LAUNCHER = "org/springframework/boot/loader/launch/JarLauncher.class"
MANIFEST = f"Main-Class: {LAUNCHER.removesuffix('.class').replace('/', '.')}\r\n"
APP = "BOOT-INF/classes/shop/Shop.class"


@pytest.mark.parametrize(
    ("classes", "java"),
    [
        ({LAUNCHER: 17, APP: 21}, 21),
        # The launcher needs its Java version too.
        ({LAUNCHER: 17, APP: 8}, 17),
        ({LAUNCHER: 17, APP: 17, "BOOT-INF/classes/shop/Cart.class": 25}, 25),
        ({"WEB-INF/classes/shop/Shop.class": 21}, 21),
        # Ignored: classes for newer versions of Java, and files outside of the app's own classes.
        ({APP: 17, "META-INF/versions/21/shop/Shop.class": 21}, 17),
        ({APP: 17, "BOOT-INF/classes/META-INF/versions/21/shop/Shop.class": 21}, 17),
        ({APP: 17, "tools/Extra.class": 25, "BOOT-INF/classes/class.txt": 25}, 17),
        ({}, None),
    ],
)
def test_jar_needs_java_version_of_its_newest_class(
    tmp_path: Path, classes: dict[str, int], java: int | None
) -> None:
    jar = write_jar(tmp_path / "shop.jar", MANIFEST, classes=classes)
    assert read_artifact(jar).java == java


@pytest.mark.parametrize("content", [b"", b"\xca\xfe\xba\xbe\0\0", b"PK\3\4\0\0\0\x45"])
def test_java_version_is_unknown_if_class_file_is_invalid(tmp_path: Path, content: bytes) -> None:
    # `write_jar` writes the content to site.class, which is the main class here.
    jar = write_jar(tmp_path / "shop.jar", "Main-Class: site\r\n", content)
    assert read_artifact(jar).java is None


@pytest.mark.parametrize(("folder", "name"), [("BOOT-INF", JAR), ("WEB-INF", WAR)])
def test_war_is_detected_by_its_folders(tmp_path: Path, folder: str, name: str) -> None:
    jar = write_jar(tmp_path / "shop.jar", classes={f"{folder}/classes/shop/Shop.class": 17})
    assert read_artifact(jar).name == name
