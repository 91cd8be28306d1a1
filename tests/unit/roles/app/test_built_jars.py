"""The JAR of the next build is found, whatever its version is."""

import os

import pytest

from roles.app import built_jars
from roles.app.built_jars import VERSION, for_any_version, jars_of_project, only_match

VERSIONS = [
    *("1.0.0-41", "1.0-rc1", "1.0-3fa9c1d", "1.0-beta.1", "1.0-beta", "v1.0", "41", "1.0.0.Final"),
    *(
        "1.0-20260101.120000-3",
        "20260101T120000Z",
        "2026-01-01",
        "1.0+build.7",
        "fa9c1d3",
        "1.0rc1",
    ),
    *("1.2-4-g3fa9c1d-dirty", "1.0-feature-cart-SNAPSHOT", "1.0-abcdefa", "b41", "1.0-main"),
]


def build(folder, *names):
    """Create files, each newer than the one before; return the first."""
    for number, name in enumerate(names):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).touch()
        os.utime(folder / name, (number, number))
    return folder / names[0]


@pytest.mark.parametrize("version", VERSIONS)
@pytest.mark.parametrize("name", ["shop-{}.jar", "s3-2fa_{}-exec.war"])
def test_pattern_leaves_nothing_of_the_version(tmp_path, name, version):
    assert for_any_version(build(tmp_path, name.format(version))).name == name.format("*")


@pytest.mark.parametrize("name", ["shop.jar", "shop-2fa.jar", "oauth2-facade.jar"])
def test_name_without_a_version_stays(tmp_path, name):
    assert for_any_version(build(tmp_path, name)).name == name


def test_any_classifier_tells_the_app_from_its_library(tmp_path):
    jar = build(tmp_path, "shop-1.0-41-server.jar", "shop-1.0-41.jar")
    pattern = for_any_version(jar)
    assert pattern.name == "shop-*-server.jar" and only_match(pattern) == jar


@pytest.mark.parametrize("version", ["1.0-41", "1.0-beta", "v2"])
def test_one_of_several_builds_keeps_its_name(tmp_path, version):
    jar = build(tmp_path, f"shop-{version}.jar", "shop-1.0.jar")
    assert for_any_version(jar) == jar and VERSION.search(jar.name)


def test_nested_modules_are_found(tmp_path):
    wanted = ["a/b/c/d/build/libs/x.war", "apps/shop/target/x.jar", "src/web/target/x.jar"]
    others = ["node_modules/a", ".git/a", "a/src/test/b", "target/it/a"]
    build(tmp_path, *wanted, *(f"{each}/target/x.jar" for each in others), "gradle/wrapper/x.jar")
    (tmp_path / "a/circle").symlink_to(tmp_path)
    assert jars_of_project(tmp_path) == [tmp_path / each for each in wanted]


def test_newer_build_beside_the_chosen_one_is_named(tmp_path):
    build(tmp_path, "shop-1.0-41.jar", "shop-1.0-99.jar", "shop-1.0-100.jar")
    warning = built_jars.newer_build_warning(only_match(tmp_path / "shop-*-41.jar"))
    assert "shop-1.0-100.jar in the same folder is newer" in warning and "shop-*.jar" in warning
    assert not built_jars.newer_build_warning(tmp_path / "shop-1.0-100.jar")
    assert not built_jars.newer_build_warning(tmp_path / "shop-0.9.jar")


@pytest.mark.parametrize(
    "other", ["shop-admin-1.1.jar", "shop-1.0-plain.jar", "shop-1.0-stubs.jar", "shop-1.0.war"]
)
def test_other_files_are_no_newer_build(tmp_path, other):
    assert not built_jars.newer_build_warning(build(tmp_path, "shop-1.0.jar", other))
