import re
from pathlib import Path

import pytest

from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.journey import JourneyStep
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.cluster.validation import build_settings, is_cluster_setting
from setup.setting_values import adapter_of
from tests.unit.doubles.examples import UPLOAD, defaults

NETWORKS = 'networks such as ["203.0.113.0/24", "2001:db8::/32"]'
SCHEMAS = {name: adapter_of(name).json_schema() for name in Settings.model_fields}
RANGES = [
    (name, each["minimum"], each["maximum"])
    for name, schema in SCHEMAS.items()
    for each in schema.get("anyOf", [schema])
    if "maximum" in each
]
TAKEN = ["root", "daemon", "www-data", "nginx", "redis", "redis-server", "default", "ssh", "sshd"]
# An app named admin would use /etc/redis/admin.password, which belongs to the Redis host.
TAKEN += ["admin", "session-cluster", "cron"]
# systemd uses /var/lib/private and /var/log/journal.
TAKEN += ["private", "journal"]
WRONG_TYPES = [
    ("app_port", "8080", "a whole number"),
    ("app_port", 8080.5, "a whole number"),
    ("app_port", True, "a whole number"),
    ("allow_session_loss", "yes", "true or false"),
    ("allow_session_loss", 1, "true or false"),
    ("app_jar", 7, "a path on this machine, as a string"),
    ("app_jar", None, "a path on this machine, as a string"),
    # `--data` converts 30, 123 and true to these types.
    ("session_timeout", 30, "a time with its unit, such as 45s, 30min, 1h30m, 7d or PT30M"),
    ("spring_profiles", 123, "Spring profiles of letters, digits and . _ -, separated by commas"),
    ("session_cookie", True, "the name of a cookie"),
    ("spring_properties", "a=b", 'a dictionary such as {"logging.level.root": "WARN"}'),
    ("spring_properties", ["a"], 'a dictionary such as {"logging.level.root": "WARN"}'),
    ("session_profile", "Sticky", "'clustered', 'sticky' or 'local'"),
    ("session_profile", 1, "'clustered', 'sticky' or 'local'"),
    ("rollback_on_failure", "all", "'fleet' or 'host'"),
    ("allow_downtime", 1, "true or false"),
    ("journey", "/", 'a list of steps, such as [{"get": "/"}]'),
    ("maintenance", "on", "true or false"),
    ("maintenance_bypass", "192.0.2.0/24", NETWORKS),
]


def refusal(**changes: object) -> str:
    with pytest.raises(RefusedError) as refused:
        build_settings(defaults(**changes))
    return str(refused.value)


def accepted(key: str, value: object) -> bool:
    return bool(getattr(build_settings(defaults(**{key: value})), key) == value)


def test_group_data_has_a_default_for_every_setting_and_no_others() -> None:
    assert set(defaults()) == set(Settings.model_fields)


def test_default_settings_are_accepted() -> None:
    given = defaults()
    steps = [JourneyStep.model_validate(step) for step in UPLOAD]
    assert dict(build_settings(given)) == given | {"journey": steps}


@pytest.mark.parametrize(("key", "least", "most"), RANGES)
def test_number_outside_its_range_is_refused(key: str, least: int, most: int) -> None:
    assert refusal(**{key: least - 1}) == f"{key} is {least - 1}: expected {least} or more."
    assert refusal(**{key: most + 1}) == f"{key} is {most + 1}: expected {most} or less."
    assert accepted(key, least) and accepted(key, most)


@pytest.mark.parametrize(("key", "value", "expected"), WRONG_TYPES)
def test_value_of_the_wrong_type_is_refused(key: str, value: object, expected: str) -> None:
    assert refusal(**{key: value}) == f"{key} is {value!r}: expected {expected}."


@pytest.mark.parametrize("invalid", ["office", "", "192.0.2.256", "192.0.2.0/33", "::/0 0; }", 7])
def test_invalid_network_is_refused(invalid: object) -> None:
    message = refusal(maintenance_bypass=["192.0.2.0/24", invalid])
    assert message == f"maintenance_bypass is {invalid!r}: expected {NETWORKS}."


def test_network_with_host_bits_is_refused_with_suggestions() -> None:
    message = refusal(maintenance_bypass=["192.0.2.1/24"])
    assert message.endswith("expected the network 192.0.2.0/24 or the address 192.0.2.1.")


def test_list_that_lost_its_quotes_in_the_shell_is_refused_with_a_hint() -> None:
    message = refusal(maintenance_bypass="[192.0.2.0/24]")
    assert message.endswith("""Quote it for the shell: --data 'maintenance_bypass=["…"]'.""")


def test_ipv4_and_ipv6_networks_and_addresses_are_accepted() -> None:
    given = ["192.0.2.0/24", "192.0.2.7", "2001:db8::/32", "::1"]
    found = build_settings(defaults(maintenance_bypass=given)).maintenance_bypass
    assert found == ["192.0.2.0/24", "192.0.2.7/32", "2001:db8::/32", "::1/128"]


@pytest.mark.parametrize(
    ("key", "hint"),
    [
        ("session_profil", "did you mean session_profile?"),
        ("app-port", "did you mean app_port?"),
        ("adress", "did you mean address?"),
        ("ssh_usr", "did you mean ssh_user?"),
        ("_sudoo", "did you mean _sudo?"),
        ("zzz", "group_data/ lists the settings."),
    ],
)
def test_unknown_setting_is_refused_with_a_suggestion(key: str, hint: str) -> None:
    assert refusal(**{key: 1}).startswith(f"{key} is not a setting: {hint}")


def test_missing_setting_is_refused() -> None:
    data = defaults()
    del data["app_port"]
    with pytest.raises(
        RefusedError, match=re.escape("app_port is not set: set it in group_data/.")
    ):
        build_settings(data)


def test_local_profile_requires_allow_session_loss() -> None:
    message = refusal(session_profile="local")
    assert "allow_session_loss=true" in message and '"clustered" or "sticky"' in message
    settings = build_settings(defaults(session_profile="local", allow_session_loss=True))
    assert settings.session_profile == "local"


@pytest.mark.parametrize("name", [*TAKEN, "systemd-networkd"])
def test_app_name_that_hosts_already_use_is_refused(name: str) -> None:
    expected = "a name that nothing else on a host uses"
    assert refusal(app_name=name) == f"app_name is {name!r}: expected {expected}."
    assert accepted("app_name", f"my-{name}")


@pytest.mark.parametrize(
    ("longest", "longer"),
    [("365d", "366d"), ("8760h", "8761h"), ("525600m", "525601m"), ("31536000s", "31536001s")],
)
def test_session_timeout_is_at_most_a_year(longest: str, longer: str) -> None:
    assert (
        refusal(session_timeout=longer)
        == f"session_timeout is {longer!r}: expected a time from 1s to 365d."
    )
    assert accepted("session_timeout", longest)


def test_jar_path_keeps_the_tilde_of_an_unknown_user() -> None:
    jar = "~nosuchuser/site.jar"
    assert build_settings(defaults(app_jar=jar)).jar == Path(jar)
    assert build_settings(defaults(app_jar="~/site.jar")).jar == Path.home() / "site.jar"


@pytest.mark.parametrize(
    ("timeout", "seconds"), [("45s", 45), ("30m", 1800), ("12h", 43200), ("7d", 604800)]
)
def test_session_timeout_is_converted_to_seconds(timeout: str, seconds: int) -> None:
    assert build_settings(defaults(session_timeout=timeout)).session_timeout_seconds == seconds


@pytest.mark.parametrize(
    ("key", "is_setting"),
    [
        ("app_port", True),
        ("nonsense", True),
        ("ssh_user", False),
        ("_sudo", False),
        ("address", False),
        ("visitor_addresses", False),
    ],
)
def test_connection_and_host_data_are_not_cluster_settings(key: str, is_setting: bool) -> None:
    assert is_cluster_setting(key) == is_setting
