"""An inventory may hold the operator's own data, and a misspelt setting is still refused."""

import pytest

from roles.engine.inventory_file import read_inventory
from session_cluster.shared.cluster.cluster import build_cluster
from session_cluster.shared.cluster.own_data import is_own_data, meant_setting
from session_cluster.shared.cluster.settings import Settings
from tests.unit.doubles.forked import run_forked
from tests.unit.workflows.cluster.test_cluster import APP1, LB, REDIS, host

OWN = """
    backup_bucket_name backup_dir db_name db_user db_password db_port db_host domain timezone
    packages users admin_email postgres_version app_dir app_home app_repo app_version app_domain
    app_url env environment region tags role swap_size nginx_version redis_version hostname user
    port email version dns s3_bucket log_level mail_host
"""


def slips(name):
    for index in range(len(name)):
        before, letter, after = name[:index], name[index], name[index + 1 :]
        yield from (before + after, before + letter * 2 + after, before + "q" + after)
        yield before + after[:1] + letter + after[1:]


def test_usual_names_of_a_pyinfra_project_are_own_data():
    assert {name: meant_setting(name) for name in OWN.split() if not is_own_data(name)} == {}


def test_no_slip_of_one_letter_makes_a_setting_own_data():
    names = sorted(Settings.model_fields, key=len)[:25]
    assert [slip for name in names for slip in slips(name) if is_own_data(slip)] == []


@pytest.mark.parametrize(
    ("key", "setting"),
    [
        ("SESSION_PROFILE", "session_profile"),
        ("sessionProfile", "session_profile"),
        ("profile", "session_profile"),
        ("tls_cert", "tls_certificate"),
        ("java_opts", "app_java_opts"),
        ("timeout_session", "session_timeout"),
        ("session_timeout_minutes", "session_timeout"),
        ("enable_tls", "tls"),
        ("sudo", "_sudo"),
    ],
)
def test_other_spelling_of_a_setting_is_recognised(key, setting):
    assert meant_setting(key) == setting


def test_hosts_may_differ_in_own_data():
    hosts = [host(LB, "lb", rack=1), host(APP1, "app", rack=2), host(REDIS, "redis")]
    assert build_cluster(hosts).app[0].name == APP1


def test_own_data_reaches_own_deploy_file_but_is_no_option_of_the_kit(tmp_path):
    inventory, script = tmp_path / "site.py", tmp_path / "own.py"
    inventory.write_text('app = lb = redis = [("@local", {"address": "127.0.0.1", "rack": 7})]\n')
    (tmp_path / "group_data").mkdir()
    (tmp_path / "group_data/all.py").write_text('bucket = "dumps"\n')
    script.write_text(
        "from pyinfra import host\nprint(host.data.bucket, host.data.rack, host.data.colour)\n"
    )
    result = run_forked("pyinfra", "--dry", inventory, script, "--data", "colour=red")
    assert "dumps 7 red" in result.stdout, result.stderr

    result = run_forked("pyinfra", "--dry", inventory, "retire.py", "--data", "colour=red")
    assert result.returncode == 1 and "colour is not a setting" in result.stderr


def test_verify_and_check_read_an_inventory_whose_own_data_is_not_json(tmp_path):
    inventory = tmp_path / "site.py"
    inventory.write_text(
        "from datetime import date\n"
        'lb = app = redis = [("one", {"racks": [{("a", 1): date.min, date.min: 2, 3: 4}]})]\n'
    )
    (one,) = read_inventory(str(inventory))
    day = "datetime.date(1, 1, 1)"
    assert one.data["racks"] == [{"('a', 1)": day, day: 2, "3": 4}]
