"""Versions of static_folder, as the agent installs them."""

import subprocess

import pytest

from roles.engine.errors import RefusedError
from roles.engine.steps.transfers import file_sum
from roles.lb.static_files import bridge_between, pack, read_static_folder
from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.shell_scripts import text_of_script

# From builds with Vite, webpack, esbuild and Rollup.
BUNDLED = {
    "assets/cart-DG_npEGE.js",
    "assets/data-B-xOl3WE.json",
    "assets/font-BawovI-9.woff2",
    "144.js",
    "144.eaeda.js",
    "48c01d153ae32f4c996f.png",
    "chunks/QBXRQMTU.js",
    "nZFycT.mjs",
}
DOCUMENTS = {"price-list-internal.pdf", "old/index.html", "assets/cart-DG_npEGE.js.map", "LICENSE"}


class LoadBalancer:
    """The versions in a folder, and the one that nginx would serve."""

    def __init__(self, folder):
        self.folder, self.root, self.served = folder, folder / "static", ""

    def install(self, build, *names, has_peers=False, keeps=True):
        """Prepare a build with these files, each of which contains the build's name."""
        write(self.folder / build, build, names)
        folder = read_static_folder(str(self.folder / build))
        pack(folder, self.folder / "incoming")
        self.prepare(folder.version, has_peers, keeps)
        return folder.version

    def prepare(self, version, has_peers=False, keeps=True):
        incoming, before = self.folder / "incoming", self.files(self.served)
        variables = {
            **hold_lock(self.folder / "state"),
            "static_releases": str(self.root),
            "incoming": str(incoming),
            "sha256": file_sum(incoming) if incoming.exists() else "",
            "version": version,
            "served": self.served,
            "bridge": bridge_between(self.served, version) if has_peers else "",
            "kept": " ".join(each.name for each in self.root.glob("*") if keeps),
        }
        subprocess.run(
            ["sh", "-s"], input=text_of_script("static", variables), text=True, check=True
        )
        assert self.files(self.served) == before

    def files(self, version):
        folder = self.root / version / "files"
        files = (each for each in folder.rglob("*") if each.is_file())
        return {str(file.relative_to(folder)): file.read_text() for file in files}


def write(folder, text, names):
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


@pytest.fixture
def lb(tmp_path):
    return LoadBalancer(tmp_path)


def test_version_has_the_assets_of_the_served_one_but_none_of_its_documents(lb):
    lb.served = lb.install("a", "index.html", "main.js", *BUNDLED, *DOCUMENTS)
    new = lb.install("b", "index.html", "main.js", ".env")
    assert lb.files(new) == {"index.html": "b", "main.js": "b", **dict.fromkeys(BUNDLED, "a")}


def test_older_assets_and_versions_go(lb):
    for name in "abc":
        before, lb.served = lb.served, lb.install(name, f"my assets/{name}.js", keeps=False)
    assert set(lb.files(lb.served)) == {"my assets/b.js", "my assets/c.js"}
    assert {each.name for each in lb.root.iterdir()} == {before, lb.served}


def test_failed_release_lends_nothing_and_a_rolled_back_one_its_assets(lb):
    lb.served = lb.install("a", "a/a.js")
    lb.served = second = lb.install("b", "b.js")
    lb.install("failed", "failed.js")
    lb.served = lb.install("c", "c.js", "c.pdf")
    assert set(lb.files(lb.served)) == {"b.js", "c.js", "c.pdf"}
    lb.prepare(second)
    assert {each.name for each in (lb.root / second / "files").iterdir()} == {"b.js", "c.js"}


def test_assets_never_take_the_place_of_own_files(lb):
    lb.served = lb.install("a", "main.js", "main.js.gz", "x.js", "x.js.br", "docs/x.js", "lib.js")
    new = lb.install("b", "main.js", "docs", "lib.js/index.js")
    assert set(lb.files(new)) == {"main.js", "docs", "lib.js/index.js", "x.js", "x.js.br"}


def test_bridge_is_the_served_version_with_the_new_assets(lb):
    lb.served = lb.install("a", "a.js")
    lb.served = lb.install("b", "index.html", "main.js", "b.pdf")
    new = lb.install("c", "index.html", "main.js", "c.js", "c.pdf", has_peers=True)
    bridge = bridge_between(lb.served, new)
    assert lb.files(bridge) == {**lb.files(lb.served), "c.js": "c"}
    # The run has died there, and the next one deploys something else.
    lb.served = bridge
    assert set(lb.files(lb.install("d", "d.js", has_peers=True))) == {"main.js", "d.js"}


def test_files_that_an_earlier_kit_has_lent_are_not_taken_for_own_ones(lb):
    hashed = {"a": ["a-0a1b2c3d.js", "price-list-internal.pdf"], "b": ["b-0a1b2c3d.js"]}
    for version, names in hashed.items():
        lent = [*hashed["a"], *hashed["b"], "failed-0a1b2c3d.js"]
        write(lb.root / version / "files", version, [f"{version}.css", *lent])
        (lb.root / version / "hashed").write_text("".join(f"{name}\0" for name in names))
    lb.served = "a"
    assert set(lb.files(lb.install("c", "c.js"))) == {"a.css", "a-0a1b2c3d.js", "c.js"}
    lb.prepare("b")
    assert set(lb.files("b")) == {"b.css", "b-0a1b2c3d.js", "a.css", "a-0a1b2c3d.js"}


def test_folder_that_was_not_built_is_refused(tmp_path):
    for folder in (tmp_path, tmp_path / "missing"):
        with pytest.raises(RefusedError, match="build the front end"):
            read_static_folder(str(folder))
