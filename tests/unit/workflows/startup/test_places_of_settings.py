"""Every setting counts in every place that docs/settings.md lists, in a user's own folder."""

import json

import pytest

from session_cluster.shared.cluster.settings import Settings
from setup.setting_values import OF_SSH, example_of
from tests.unit.doubles.own_folder import OwnFolder

INVENTORY = "sites/production.py"
FILES = [
    "group_data/all.py",
    "sites/group_data/all.py",
    "group_data/lb.py",
    "group_data/app.py",
    "group_data/redis.py",
    "group_data/production.py",
    "sites/group_data/production.py",
]
# From the lowest to the highest.
PLACES = [*FILES, "host", "--data"]


def read_by_the_kit(root, settings_by_place):
    folder = OwnFolder(root)
    (folder.path / "sites/group_data").mkdir(parents=True)
    for file in FILES:
        settings = settings_by_place.get(file, {})
        folder.write(file, "".join(f"{name} = {value!r}\n" for name, value in settings.items()))
    folder.write(INVENTORY, f"lb = app = redis = [('one', {settings_by_place.get('host', {})})]")
    options = [
        f"--data={name}={value if isinstance(value, str) else json.dumps(value)}"
        for name, value in settings_by_place.get("--data", {}).items()
    ]
    code, output = folder.run("pyinfra", INVENTORY, "debug-inventory", "--json", *options)
    assert code == 0, output
    text = output[output.index("[{") :].replace(str(root), "~")
    (host,), _ = json.JSONDecoder().raw_decode(text)
    return host["data"]


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.thorough
def test_every_setting_overrides_its_default(tmp_path, place):
    examples = {name: example_of(name) for name in (*Settings.model_fields, *OF_SSH)}
    found = read_by_the_kit(tmp_path, {place: examples})
    assert {name: found[name] for name in examples} == examples


def test_each_place_overrides_all_lower_ones(tmp_path):
    settings = {
        place: {f"up_to_{highest}": place for highest in range(rank, len(PLACES))}
        for rank, place in enumerate(PLACES)
    }
    found = read_by_the_kit(tmp_path, settings)
    assert [found[f"up_to_{rank}"] for rank in range(len(PLACES))] == PLACES


def test_deploy_refuses_an_invalid_value_in_all_py(tmp_path):
    folder = OwnFolder(tmp_path)
    folder.write("group_data/all.py", 'ssh_config_file = "ssh_config"\ntls = "perhaps"\n')
    code, output = folder.run("deploy", "--dry", "production.py")
    assert code == 1 and "tls is 'perhaps'" in output
