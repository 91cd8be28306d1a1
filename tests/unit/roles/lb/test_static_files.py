"""Versions of static_folder, as the agent installs them."""

import subprocess

import pytest

from roles.engine.errors import RefusedError
from roles.engine.scripts import script_text
from roles.engine.steps.transfers import file_sum
from roles.lb.static_files import HASHED, pack, read_static_folder
from tests.unit.doubles.held_lock import hold_lock


def folder_with(path, *names):
    for name in names:
        (path / name).parent.mkdir(parents=True, exist_ok=True)
        (path / name).write_text(name)
    return read_static_folder(str(path))


def test_version_has_the_previous_ones_hashed_assets_but_no_older_ones(tmp_path):
    versions, served = [], ""
    for name in "abc":
        folder = folder_with(
            tmp_path / name, f"{name}.html", f"my assets/app-{name * 8}.js", ".env"
        )
        pack(folder, tmp_path / "incoming")
        variables = {
            **hold_lock(tmp_path / "state"),
            "static_releases": f"{tmp_path}/static",
            "incoming": f"{tmp_path}/incoming",
            "sha256": file_sum(tmp_path / "incoming"),
            "version": folder.version,
            "served": served,
            "kept": "",
        }
        subprocess.run(["sh", "-s"], input=script_text("static", variables), text=True, check=True)
        served = folder.version
        versions.append(served)
    files = (tmp_path / "static" / served).glob("files/**/*.*")
    assert sorted(file.name for file in files) == ["app-bbbbbbbb.js", "app-cccccccc.js", "c.html"]
    assert {each.name for each in (tmp_path / "static").iterdir()} == set(versions[1:])


@pytest.mark.parametrize(
    ("name", "is_hashed"),
    [
        ("assets/index-B7xk_aQp.js", True),
        ("static/js/787.3f2a9c1d.chunk.js.map", True),
        ("9c1d3f2a7b.woff2", True),
        ("_next/static/abc/_buildManifest.js", True),
        ("terms-conditions.html", False),
        ("assets/logo.svg", False),
    ],
)
def test_hashed_names(name, is_hashed):
    assert bool(HASHED.fullmatch(name)) == is_hashed


def test_folder_that_was_not_built_is_refused(tmp_path):
    for folder in (tmp_path, tmp_path / "missing"):
        with pytest.raises(RefusedError, match="build the front end"):
            read_static_folder(str(folder))
