"""The committed JARs of the Java library belong to its sources."""

from zipfile import ZipFile

import pytest

from setup.library import BUILT_AS, COMMITTED, sources_checksum


@pytest.mark.parametrize("name", BUILT_AS)
def test_jar_was_built_from_the_current_sources(name):
    with ZipFile(COMMITTED / name) as jar:
        manifest = jar.read("META-INF/MANIFEST.MF").decode().splitlines()
    assert f"Sources: {sources_checksum()}" in manifest, "Run `make library`"
