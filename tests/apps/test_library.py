"""Run the Java library's own tests, and compare a new build with the committed JARs."""

import re
import shutil
import subprocess
from zipfile import ZipFile

import pytest

from setup.library import BUILT_AS, COMMITTED, SOURCES, build_command


@pytest.fixture(scope="module")
def build(tmp_path_factory):
    folder = tmp_path_factory.mktemp("build") / "library"
    shutil.copytree(SOURCES, folder, ignore=shutil.ignore_patterns("target"))
    return folder / "target", subprocess.run(build_command(folder), capture_output=True, text=True)


def contents(jar):
    with ZipFile(jar) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def compiler(files):
    return re.findall(rb"Build-Jdk-Spec: (\d+)", files["META-INF/MANIFEST.MF"])


def test_library_passes_its_own_tests(build):
    target, maven = build
    assert maven.returncode == 0, maven.stdout + maven.stderr
    assert list(target.glob("surefire-reports/TEST-*.xml"))


@pytest.mark.parametrize("name", BUILT_AS)
def test_committed_jar_equals_a_new_build(build, name):
    committed, built = contents(COMMITTED / name), contents(build[0] / BUILT_AS[name])
    if compiler(committed) != compiler(built):
        pytest.skip("Another version of the JDK has compiled the committed JAR")
    assert committed == built, "Run `make library`"
