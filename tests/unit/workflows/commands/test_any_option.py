"""Any value of any option gives a result or a short message, never a traceback."""

import socket

import click
import pytest
from click.testing import CliRunner
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from session_cluster.command import cli
from session_cluster.commands.init import writing
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.own_folder import OwnFolder

pytestmark = pytest.mark.thorough

# A command line can't hold NUL, and Python reads bytes that aren't UTF-8 as these surrogates.
CHARACTERS = st.characters(min_codepoint=1, exclude_categories=["Cs"]) | st.just("\udce9")
AWKWARD = ["", " ", "-", "--", "-1", "9" * 30, "~", "~nobody-here/x", ".", "/", "x" * 300, "a=b"]
AWKWARD += ["production.py/x.py", "%s {0} $(x) [", "=", "\udce9.py", "a\nb", "x" * 300 + ".py"]
VALUES = st.sampled_from(AWKWARD) | st.text(CHARACTERS, max_size=20)
LONGEST_LINE = 1200
# pyinfra's options that take a value; a test compares them with its help.
PYINFRA = [
    "limit",
    "exclude",
    "fail-percent",
    "data",
    "group-data",
    "config",
    "chdir",
    "sudo-user",
    "su-user",
    "dzdo-user",
    "shell-executable",
    "parallel",
    "retry",
    "retry-delay",
    "ssh-user",
    "ssh-port",
    "ssh-key",
    "ssh-key-password",
    "ssh-password",
]
# Each has {} in place of the value.
CALLS = [
    *(["exec", "production.py", f"--{name}={{}}", "--", "true"] for name in PYINFRA),
    *([name, "{}"] for name in ("status", "logs", "verify", "host-keys", "check", "docs")),
    *([name, "production.py", "--data={}"] for name in ("status", "logs", "verify")),
    *(["logs", "production.py", f"--{name}={{}}"] for name in ("lines", "since", "until", "grep")),
    *(["check", f"--{name}={{}}"] for name in ("inventory", "previous", "data")),
    ["status", "--check", "{}"],
    ["schedule", "{}", "02:17"],
    ["schedule", "{}", "off"],
    ["schedule", "production.py", "{}"],
    ["prometheus", "{}"],
]
seeded = settings(
    derandomize=True,
    database=None,
    deadline=None,
    suppress_health_check=[HealthCheck.function_scoped_fixture],
)


def options_of(command):
    return [
        each.opts[0]
        for each in command.params
        if isinstance(each, click.Option) and not each.is_flag
    ]


def test_all_options_of_pyinfra_are_tried(tmp_path):
    lines = [
        line.split("  ")[1]
        for line in OwnFolder(tmp_path).run("pyinfra", "--help")[1].splitlines()
        if line.startswith("  --")
    ]
    assert {line.split()[0].strip("-,") for line in lines if line.split()[-1].isupper()} == {
        *PYINFRA
    }


@pytest.mark.parametrize("call", CALLS, ids=" ".join)
def test_awkward_value_ends_without_a_traceback(tmp_path, call):
    site = OwnFolder(tmp_path)
    for value in ("~nobody-here/\udce9\n" + "x" * 300, AWKWARD[CALLS.index(call) % len(AWKWARD)]):
        output = site.run(*(each.replace("{}", value) for each in call))[1]
        assert max(map(len, output.splitlines()), default=0) < LONGEST_LINE


@pytest.mark.parametrize("option", options_of(cli.commands["init"]))
@settings(seeded, max_examples=4)
@given(value=VALUES)
def test_init_writes_a_valid_site_or_refuses(tmp_path_factory, monkeypatch, option, value):
    def resolve(host, *_, **__):
        # Encodes the name as the real function does.
        host.encode("idna")
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", ("192.0.2.1", 0))]

    folder = tmp_path_factory.mktemp("site")
    monkeypatch.chdir(folder)
    monkeypatch.setattr(socket, "getaddrinfo", resolve)
    monkeypatch.setattr(writing, "check_hosts", lambda *_, **__: [])
    usual = {"--jar": str(write_jar(folder / "shop.jar")), "--host": "admin@one", "--login": "a"}
    usual |= {
        "--database": "jdbc:postgresql://db/a",
        "--scratch-database": "jdbc:postgresql://db/b",
    }
    # An inventory stays in the test's folder.
    value = value.replace("/", "_") if option == "--inventory" and value[:1] in "/.~" else value
    arguments = [f"{name}={text}" for name, text in (usual | {option: value}).items()]
    result = CliRunner().invoke(cli, ["init", *arguments], catch_exceptions=False)
    assert "traceback" not in result.output.lower()
    assert ("Error: " in result.output) != ("Wrote " in result.output), result.output
