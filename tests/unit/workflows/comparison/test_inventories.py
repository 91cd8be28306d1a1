"""Which runs would replace another inventory's site."""

import pytest

from session_cluster.shared.comparison.front import ANY_NAME, Front
from session_cluster.shared.comparison.inventories import Deployed, is_another_site, name_of

PRODUCTION = "a/production.py"
# The inventories that exist, of which the last one runs; its host names; whether the app's
# configuration differs.
SAME_SITE = {
    "an edit": ([PRODUCTION], "new", True),
    "an edit next to staging": (["a/staging.py", PRODUCTION], "new", True),
    "renamed, with an edit": (["a/live.py"], "shop", True),
    "a clone on this machine": ([PRODUCTION, "b/production.py"], "shop", True),
    "a clone elsewhere": (["b/production.py"], "new", True),
    "another way to the same hosts": ([PRODUCTION, "a/bastion.py"], "shop www", False),
}
OTHER_SITE = {
    "staging": ([PRODUCTION, "a/staging.py"], "staging", False),
    "a copy with another database": ([PRODUCTION, "a/staging.py"], "shop www", True),
    "a copy that drops a name": ([PRODUCTION, "a/staging.py"], "shop", False),
    "staging on another machine": (["b/staging.py"], "staging", False),
    "another project": ([PRODUCTION, "b/production.py"], "blog", False),
}


def front(*names):
    return Front(frozenset(names), frozenset([80]), has_https=False)


def write(folder, inventories):
    for path in map(folder.joinpath, inventories):
        (path.parent / "group_data").mkdir(parents=True, exist_ok=True)
        (path.parent / "group_data" / path.name).touch()
        path.touch()
    return path


@pytest.mark.parametrize("case", SAME_SITE | OTHER_SITE)
def test_site_with_a_recorded_inventory(tmp_path, case):
    inventories, names, differs = (SAME_SITE | OTHER_SITE)[case]
    deployed = Deployed("production.py", str(tmp_path / PRODUCTION), front("shop", "www"))
    inventory = write(tmp_path, inventories)
    assert is_another_site(deployed, inventory, front(*names.split()), differs) == (
        case in OTHER_SITE
    )


@pytest.mark.parametrize(
    ("running", "others", "is_other"),
    [
        ("new", ["a/b.py"], False),
        ("shop", [], True),
        (ANY_NAME, [], False),
        (ANY_NAME, ["a/b.py"], True),
    ],
)
def test_site_of_an_earlier_kit_is_known_by_its_names(tmp_path, running, others, is_other):
    inventory = write(tmp_path, [*others, PRODUCTION])
    assert (
        is_another_site(Deployed("", "", front(running)), inventory, front("new"), True) == is_other
    )


def test_name_is_the_path_in_the_repository(tmp_path):
    (tmp_path / ".git").mkdir()
    assert name_of(tmp_path / "sites/../sites/live/hosts.py") == "sites/live/hosts.py"
