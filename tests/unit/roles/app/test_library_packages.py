"""The packages of the Java library have no cycles (library/README.md, "The packages")."""

import re
import subprocess

from setup.library import COMMITTED

# A package may use only the packages of later layers. "" is the top package, with the entry points.
LAYERS = (
    "",
    "hooks",
    "handover swap",
    "jobs memory redis",
    "copying requests schema slot",
    "support",
)
LEVELS = {name: level for level, layer in enumerate(LAYERS) for name in layer.split(" ")}
CLASS = r"sessioncluster\.library\.(?:([a-z.]+)\.)?[A-Z]\S*"


def test_each_package_uses_only_lower_layers():
    uses = subprocess.check_output(
        ["jdeps", "-verbose:class", COMMITTED / "library.jar"], text=True
    )
    found = list(re.finditer(rf"({CLASS}) +-> ({CLASS})", uses))
    assert {name or "" for use in found for name in use.group(2, 4)} == set(LEVELS)
    assert not [use.group(1, 3) for use in found if LEVELS[use[2] or ""] >= LEVELS[use[4] or ""]]
