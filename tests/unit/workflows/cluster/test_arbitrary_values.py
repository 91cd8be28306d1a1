"""Whatever a setting is given, the result is a value that works, or a short refusal."""

import json
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from roles.app.files import render_environment, render_properties, render_unit, shared_files
from roles.engine import value_limits
from roles.engine.errors import RefusedError
from roles.engine.member import InventoryHost
from roles.engine.pyinfra_data import CONNECTION_KEYS
from roles.lb.files import lb_files
from roles.lb.site import SiteState
from session_cluster.rollout.goals import batch_size_and_min_serving
from session_cluster.shared.cluster.cluster import Cluster, build_cluster
from session_cluster.shared.cluster.own_data import HOST_KEYS
from session_cluster.shared.cluster.peers import app_peers
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.startup import inputs
from session_cluster.shared.startup.local_files import resolve_file_paths
from tests.unit.doubles.examples import defaults
from tests.unit.doubles.lb import nginx, upstream_text


def _kind_of(constraint: object) -> object:
    return getattr(getattr(constraint, "func", None), "__qualname__", type(constraint))


KEYS = [*Settings.model_fields, *HOST_KEYS, *sorted(CONNECTION_KEYS), "unknown"]
# Settings of the same type share their validation, unless they have a validator of their own.
ONE_OF_EACH_TYPE = {
    (repr(field.annotation), *map(_kind_of, field.metadata)): name
    for name, field in Settings.model_fields.items()
}.values()
OWN_VALIDATORS = Settings.__pydantic_decorators__.field_validators.values()
TYPICAL_KEYS = sorted(
    {*ONE_OF_EACH_TYPE, *(name for each in OWN_VALIDATORS for name in each.info.fields)}
    | {*HOST_KEYS, "ssh_port", "ssh_key", "ssh_user", "unknown"}
)
HOSTS = {"lb": "192.0.2.1", "app": "192.0.2.11", "redis": "192.0.2.12"}
HERE = Path(__file__).parent
PROPERTIES = [
    name
    for base in Settings.__mro__
    if base.__module__.startswith(("roles.", "session_cluster."))
    for name, each in vars(base).items()
    if isinstance(each, property)
]
DEEP_JSON = '{"a":' * 5000 + "1" + "}" * 5000
AWKWARD_TEXTS = [
    *("", " ", "0", "-1", "1.5", "1e999", "NaN", "null", "true", "[]", "{}", "[{}]", "[[]]"),
    *("\0", "\n", "\udcff", '"\\ud800"', "٣", "²", "~nosuchuser/a", "~\0", "/", "host:", "%"),
    *("9" * 5000, "9" * 5000 + "s", "9" * 5000 + "%", "a" * 100_000, "/a" * 5000, "1s" * 5000),
    *(DEEP_JSON, "[" * 500 + "]" * 500, json.dumps({"SPRING_APPLICATION_JSON": DEEP_JSON})),
    *(json.dumps(["a" * 5000]), json.dumps({"a" * 5000: "\n"}), json.dumps({"503": "a" * 5000})),
    json.dumps([{"get": " " * 5000}]),
    json.dumps({"server.servlet.context-path": " " * 5000}),
    json.dumps({"spring.data.redis.url\n": 1}),
]


def awkward_values() -> list[object]:
    endless, doubling = list[object](), list[object]()
    endless.append(endless)
    for _ in range(60):
        doubling = [doubling, doubling]
    return [
        *(None, True, 10**5000, [10**5000], {"a": -(10**5000)}, float("inf"), float("nan"), b"a"),
        *(Path("~/a"), Path("\0"), timedelta(1), object(), {1}, (), {(): 1}, {None: None}),
        *(endless, {"a": endless}, doubling, *AWKWARD_TEXTS),
    ]


# Near enough to valid values to get past the first check.
PIECES = [*"0159.,:/%~ -*PTHMdhms\n", "min", "ms", "::", "192.0.2.7", "host:", "그림", "app", "503"]
TEXTS = (
    st.lists(st.sampled_from(PIECES), max_size=5).map("".join)
    | st.text(st.characters(), max_size=20)
    | st.sampled_from(["sticky", "files", "acme", "server.port", "management.server.port", "get"])
)
NUMBERS = st.integers(-1, 100) | st.integers(0, 70_000) | st.integers() | st.floats()
JSON = st.recursive(
    st.none() | st.booleans() | NUMBERS | TEXTS,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(TEXTS, inner, max_size=3),
    max_leaves=5,
)
VALUES = TEXTS | NUMBERS | JSON | TEXTS.map(Path) | st.binary() | st.dictionaries(NUMBERS, JSON)


@pytest.fixture(autouse=True, scope="module")
def inventory_folder() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(inputs, "_folder", lambda: HERE)
        yield


def use(cluster: Cluster) -> None:
    """Calculate what follows from the settings, and render the files of the app and of nginx."""
    found, server = cluster.settings, cluster.app[0]
    for name in PROPERTIES:
        getattr(found, name)
    found.window_error(datetime.now(UTC))
    found.tolerated_sessions(200)
    batch_size_and_min_serving(found, 3)
    shared_files(found, server.url_address)
    texts = [
        render_environment(found, server, app_peers(cluster, "password", ""), {}),
        render_properties(found),
        render_unit(found, "/usr/bin/java", "release", "app.jar"),
        *lb_files(
            found,
            (),
            nginx(),
            upstream_text(found),
            SiteState(maintenance=False, actuators=()),
            [80],
        ).values(),
    ]
    "".join(filter(None, texts)).encode()


def refusal(read: Callable[[], dict[str, Any]]) -> str | None:
    """Return the refusal of the data; None if they are accepted, and work."""
    try:
        data = defaults() | read()
        cluster = build_cluster(InventoryHost(HOSTS[group], (group,), data) for group in HOSTS)
    except RefusedError as error:
        message = str(error)
        assert message.isprintable() and message.endswith((".", "?")) and len(message) <= 601
        return message
    use(cluster)
    return None


def from_a_file(key: str, value: object) -> str | None:
    refusal(lambda: {key: value})
    return refusal(lambda: resolve_file_paths(HERE, {key: value}))


def from_the_command_line(key: str, text: str) -> str | None:
    return refusal(lambda: inputs._command_line_data([f"{key}={text}"], {}))


@pytest.mark.thorough
@pytest.mark.parametrize("key", TYPICAL_KEYS)
def test_awkward_values(key: str, monkeypatch: pytest.MonkeyPatch) -> None:
    # Counting up to the real limit takes seconds; the next test does it for one key.
    monkeypatch.setattr(value_limits, "MOST_VALUES", 1000)
    for value in awkward_values():
        from_a_file(key, value)
    for text in AWKWARD_TEXTS:
        from_the_command_line(key, text)


@pytest.mark.thorough
def test_value_with_a_million_parts_is_refused() -> None:
    value = {"a": [[0] * 1000] * 1000}
    assert "has more than 1,000,000 values" in str(from_a_file("spring_properties", value))


@pytest.mark.thorough
@settings(derandomize=True, database=None, deadline=None, max_examples=300)
@given(key=st.sampled_from(KEYS), value=VALUES, text=TEXTS | JSON.map(json.dumps))
def test_arbitrary_values(key: str, value: object, text: str) -> None:
    from_a_file(key, value)
    from_the_command_line(key, text)


@pytest.mark.parametrize(
    ("key", "text", "message"),
    [
        ("spring_properties", DEEP_JSON, "spring_properties has more than 100 levels"),
        ("app_java_opts", "\udcff", "app_java_opts has text that is not UTF-8"),
        ("app_port", "9" * 5000, "9…9"),
        ("ssh_port", "ssh", "ssh_port is 'ssh': expected a port from 1 to 65535."),
        ("ssh_key", "~nosuchuser/key", "this machine has no user 'nosuchuser'."),
        ("virtual_ip", "https://me:secret@shop.example", "virtual_ip is 'https://…@shop.example'"),
        ("without", "192.0.2.1 , app9", "`without` names 'app9', which is not in the inventory"),
    ],
    ids=lambda value: ascii(value[:20]),
)
def test_refusal_of_typed_text_names_the_cause(key: str, text: str, message: str) -> None:
    assert message in str(from_the_command_line(key, text))


def test_pyinfra_gets_plain_paths_and_names() -> None:
    data = {"ssh_key": Path("~/key"), "app_jar": Path(Path(__file__).name), "without": ["a", " b"]}
    plain = {"ssh_key": f"{Path.home()}/key", "app_jar": __file__, "without": "a,b"}
    assert resolve_file_paths(HERE, data) == plain


def test_typed_names_keep_their_digits_and_can_be_unset() -> None:
    typed = ["spring_profiles=007", "release=1e5", "linger=null", "ssh_key=null", "ssh_user=a"]
    assert inputs._command_line_data(typed, {"ssh_user": "b"}) == {
        **{"spring_profiles": "007", "release": "1e5"},
        **{"linger": None, "ssh_key": None, "ssh_user": "b"},
    }
