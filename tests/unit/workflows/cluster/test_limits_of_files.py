"""A JAR beyond a limit is refused; below the limits, memory doesn't grow with it."""

import os
import struct
import tracemalloc
from collections.abc import Callable, Mapping
from hashlib import sha256
from pathlib import Path
from zipfile import ZIP_BZIP2, ZIP_DEFLATED, ZIP_STORED, ZipFile

import pytest

from roles.app import archive
from roles.app.archive import DIRECTORY_ENTRY_SIGNATURE
from roles.app.artifact import MANIFEST, read_artifact
from roles.app.configuration import Configuration
from roles.app.delta import delta
from roles.app.jobs import unlocked_jobs
from roles.app.limits import JAR_SIZE, MAX_PLACEHOLDER_CHARACTERS, MB
from roles.app.spring import application_json, properties_error
from session_cluster.features.migrations.analysis.reading import read_migrations
from tests.unit.doubles.environments import app_settings
from tests.unit.doubles.jars import write_app, write_jar
from tests.unit.doubles.migrations import archive_of
from tests.unit.roles.app.test_artifact import refusal
from tests.unit.roles.app.test_jar_properties import FOLDER, artifact

YAML, PROPERTIES = "application.yml", "application.properties"
# The place of the unpacked size in an entry of the list of files.
SIZE_AT = 24


def aliases(level: str) -> str:
    lines = (f"a{n}: &a{n} {level.replace('*', f'*a{n - 1}')}" for n in range(1, 40))
    return "\n".join(["a0: &a0 {x: y}", *lines])


def peak_of(work: Callable[[], object]) -> int:
    tracemalloc.start()
    try:
        work()
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()


def jar_with(folder: Path, files: Mapping[str, bytes], method: int = ZIP_DEFLATED) -> Path:
    with ZipFile(path := write_app(folder / "a.jar", "flyway-core-11"), "a", method) as jar:
        for name, content in files.items():
            jar.writestr(name, content)
    return path


def claim_size(path: Path, size: int) -> Path:
    """Change the size that a JAR lists for its last file."""
    content = bytearray(path.read_bytes())
    struct.pack_into("<I", content, content.rindex(DIRECTORY_ENTRY_SIGNATURE) + SIZE_AT, size)
    path.write_bytes(content)
    return path


CONFIGURATIONS = {
    "aliases": (YAML, aliases("{a: *, b: *}"), "100,000 values"),
    "aliases in lists": (YAML, aliases("[*, *]"), "100,000 values"),
    "merge keys": (YAML, aliases("{<<: [*, *], a: *, b: *}"), "100,000 values"),
    "long alias": (YAML, f"a: &a {'x' * MB}\nb: [*a, *a, *a, *a]", "4 MB"),
    "long name": (YAML, f"? {'x' * MB}\n: {{a: 1, b: 2, c: 3, d: 4}}", "4 MB"),
    "cycle": (YAML, "a: &a {b: *a}", "100 levels of nesting"),
    "depth": (YAML, "[" * MB, "100 levels of nesting"),
    "size": (YAML, "#" * (4 * MB + 1), "4 MB"),
    "lines": (PROPERTIES, "a=b\n" * 100_001, "100,000 values"),
    "group": (PROPERTIES, f"spring.profiles.group.prod={'a,' * 100_001}", "100,000 values"),
    "imports": (PROPERTIES, f"spring.config.import={'a.yml,' * 1000}", "1,000 files and imports"),
}


@pytest.mark.parametrize("kind", CONFIGURATIONS)
def test_configuration_beyond_a_limit_is_refused(tmp_path: Path, kind: str) -> None:
    file, text, limit = CONFIGURATIONS[kind]
    message = refusal(jar_with(tmp_path, {FOLDER + file: text.encode()}))
    assert f"expected at most {limit} in its configuration, which {FOLDER}{file} exceeds" in message


def test_configuration_files_count_together(tmp_path: Path) -> None:
    files = {f"{FOLDER}application-{n}.yml": b"#" * MB for n in range(5)}
    assert f"4 MB in its configuration, which {FOLDER}application-4.yml" in refusal(
        jar_with(tmp_path, files)
    )


def test_large_jar_is_refused_unread(tmp_path: Path) -> None:
    os.truncate(path := write_jar(tmp_path / "a.jar"), JAR_SIZE + 1)
    assert "at most 2,000 MB for the JAR, found 2,000,000,001 bytes" in refusal(path)


@pytest.mark.parametrize(
    ("name", "size", "expected"),
    [
        ("film.bin", 4001 * MB, "4,000 MB for the unpacked JAR"),
        (f"{FOLDER}A.class", 17 * MB, f"16 MB for {FOLDER}A.class"),
    ],
)
def test_large_file_is_refused_unread(tmp_path: Path, name: str, size: int, expected: str) -> None:
    assert expected in refusal(claim_size(jar_with(tmp_path, {name: b"a"}), size))


def test_large_manifest_is_refused(tmp_path: Path) -> None:
    assert f"16 MB for {MANIFEST}" in refusal(write_jar(tmp_path / "a.jar", "\n" * 17 * MB))


@pytest.mark.parametrize(("limit", "value"), [("MOST_FILES", 9), ("LIST_SIZE", 100_000)])
def test_long_list_of_files_is_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, limit: str, value: int
) -> None:
    monkeypatch.setattr(archive, limit, value)
    files = {str(number) * 20_000: b"" for number in range(10)}
    assert "files, in a list of" in refusal(jar_with(tmp_path, files))


def test_compression_that_java_lacks_is_refused(tmp_path: Path) -> None:
    assert "Java can unpack, unlike a.txt" in refusal(jar_with(tmp_path, {"a.txt": b""}, ZIP_BZIP2))


@pytest.mark.parametrize("name", [YAML, "A.class"])
def test_file_is_not_unpacked_beyond_its_listed_size(tmp_path: Path, name: str) -> None:
    path = claim_size(jar_with(tmp_path, {FOLDER + name: bytes(20 * MB)}), 100)
    assert peak_of(lambda: refusal(path)) < 5 * MB


def test_placeholders_add_a_limited_text(tmp_path: Path) -> None:
    jar = artifact(tmp_path, {PROPERTIES: f"a={'${a}' * 1000}\nb=${{c:${{d}}}}\nd=e"})
    configuration = Configuration(jar, app_settings(), {})
    assert len(configuration.value("a")) <= 4000 + MAX_PLACEHOLDER_CHARACTERS
    assert configuration.value("b") == "e"


def test_endless_properties_of_the_operator_raise_nothing() -> None:
    endless: dict[str, object] = {}
    endless["a"] = endless
    assert "at most 100 levels" in (properties_error(endless) or "")
    assert application_json({"SPRING_APPLICATION_JSON": '{"a":' * 100_000}) == {}


LARGE: dict[str, Callable[[], dict[str, bytes]]] = {
    "classes": lambda: {f"{FOLDER}A{number}.class": bytes(MB) for number in range(20)},
    "resource": lambda: {f"{FOLDER}film.bin": bytes(20 * MB)},
    "migration": lambda: {f"{FOLDER}db/migration/V1__a.sql": b"-- a\n" * 4 * MB},
    "library": lambda: {
        "BOOT-INF/lib/a.jar": archive_of({"a.so": bytes(20 * MB), "db/migration/V1__a.sql": ""})
    },
}


@pytest.mark.parametrize("shape", LARGE)
@pytest.mark.thorough
def test_large_jar_is_never_in_memory(tmp_path: Path, shape: str) -> None:
    path, kept = jar_with(tmp_path, LARGE[shape](), ZIP_STORED), sha256().hexdigest()

    def read() -> None:
        jar = read_artifact(path)
        configuration = Configuration(jar, app_settings(), {})
        unlocked_jobs(jar, configuration)
        keys = [each.key for each in read_migrations(jar, configuration)]
        assert keys == (["1"] if shape in ("migration", "library") else ["unreadable:flyway:"])
        assert delta(path, frozenset([kept])).path.stat().st_size > 20 * MB

    assert peak_of(read) < 10 * MB
