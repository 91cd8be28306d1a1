"""pyinfra's internals that the kit relies on are still as expected."""

import ast
import inspect
import json
import subprocess
import sys
from getpass import getpass
from importlib.metadata import version
from pathlib import Path

import pytest
from pyinfra.api.state import BaseStateCallback

from roles.engine import pyinfra_internals
from roles.engine.folders import KIT, PACKAGES
from roles.engine.pyinfra_internals import RunCallbacks

# Functions that the kit replaces or calls, with their parameters.
INTERNALS = {
    "pyinfra_cli.cli:_set_override_data": (
        *("data", "ssh_user", "ssh_key", "ssh_key_password", "ssh_port", "ssh_password"),
    ),
    "pyinfra_cli.cli:make_inventory": (
        "inventory",
        "override_data",
        "cwd",
        "group_data_directories",
    ),
    "pyinfra_cli.cli:_handle_commands": (
        *("state", "config", "command", "original_operations", "operations", "json_output"),
    ),
    "pyinfra_cli.cli:disconnect_all": ("state",),
    "pyinfra_cli.exceptions:UnexpectedMixin.get_exception": ("self",),
    "gevent.hub:Hub.print_exception": ("self", "context", "t", "v", "tb"),
    "pyinfra_cli.prints:json_encode": ("obj",),
    "paramiko.file:u": ("s", "encoding"),
    "pyinfra.connectors.ssh:execute_command_with_sudo_retry": (
        *("host", "command_arguments", "execute_command"),
    ),
    "pyinfra_cli.inventory:_get_groups_from_filename": ("inventory_filename",),
    "pyinfra_cli.inventory:_get_group_data": ("dirname_or_filename",),
    "pyinfra_cli.inventory:_get_ssh_alias": ("maybe_host",),
    "pyinfra.connectors.ssh:SSHConnector._connect": ("self",),
    "paramiko.agent:AgentSSH._connect": ("self", "conn"),
    # Python's own function, whose parameters depend on its version.
    "pyinfra.connectors.util:getpass": tuple(inspect.signature(getpass).parameters),
    "pyinfra.api.util:stack": ("context",),
    "pyinfra.api.util:getframeinfo": ("frame", "context"),
    "pyinfra.api.arguments:all_global_arguments": (),
    "pyinfra.api.state:State.set_stage": ("self", "stage"),
    "pyinfra.api.state:State.fail_hosts": ("self", "hosts_to_fail", "activated_count"),
}
CALLBACKS = {
    "host_connect": ("state", "host"),
    "operation_start": ("state", "op_hash"),
    "operation_host_start": ("state", "host", "op_hash"),
    "operation_host_success": ("state", "host", "op_hash", "retry_count"),
    "operation_host_error": ("state", "host", "op_hash", "retry_count", "max_retries"),
    "operation_end": ("state", "op_hash"),
}


# Runs in its own process: pyinfra's command line patches the standard library when imported.
PRINT_PARAMETERS = """
import importlib, inspect, json, sys
import pyinfra_cli
found = {}
for internal in sys.argv[1:]:
    module, _, path = internal.partition(":")
    called = importlib.import_module(module)
    for name in path.split("."):
        called = getattr(called, name)
    found[internal] = list(inspect.signature(inspect.unwrap(called)).parameters)
print(json.dumps(found))
"""


def test_internals_have_the_expected_parameters() -> None:
    result = subprocess.run(
        [sys.executable, "-c", PRINT_PARAMETERS, *INTERNALS],
        capture_output=True,
        text=True,
        check=True,
    )
    assert json.loads(result.stdout) == {name: list(given) for name, given in INTERNALS.items()}


@pytest.mark.parametrize("callback", CALLBACKS)
def test_callback_has_the_expected_parameters(callback: str) -> None:
    method = inspect.signature(getattr(BaseStateCallback, callback))
    assert tuple(method.parameters) == CALLBACKS[callback]
    assert issubclass(RunCallbacks, BaseStateCallback)


def test_module_docstring_names_the_installed_pyinfra_version() -> None:
    major_and_minor = ".".join(version("pyinfra").split(".")[:2])
    assert f"Written for pyinfra {major_and_minor}." in str(pyinfra_internals.__doc__)


PATCHED_MODULES = ("pyinfra", "paramiko", "gevent", "builtins")
# The names that the kit gives to pyinfra's objects.
OBJECTS = {"state", "host", "connector", "inventory"}
# These are meant to be written to.
OPEN_TO_USERS = {"config", "connector_data"}


def patches_in(source):
    """Yield the assignments to pyinfra's or paramiko's objects, and uses of their private parts."""
    nodes = list(ast.walk(ast.parse(source)))
    imported = {
        (alias.asname or alias.name).partition(".")[0]
        for node in nodes
        if isinstance(node, ast.Import | ast.ImportFrom)
        for alias in node.names
        if (getattr(node, "module", None) or alias.name).startswith(PATCHED_MODULES)
    }
    for node in nodes:
        if not isinstance(node, ast.Attribute | ast.Subscript):
            continue
        if not isinstance(node.ctx, ast.Store) and not getattr(node, "attr", "").startswith("_"):
            continue
        text = ast.unparse(node)
        names = text.partition("[")[0].split(".")
        is_theirs = names[0] in imported or not OBJECTS.isdisjoint(names[:-1])
        is_written = isinstance(node.ctx, ast.Store) and OPEN_TO_USERS.isdisjoint(names)
        is_private = names[-1].startswith("_") and not names[-1].endswith("__")
        if is_theirs and (is_written or is_private):
            yield text


@pytest.mark.parametrize(
    "source",
    [
        "run.inventory.state.fail_hosts = stop",
        "host.connector.data['ssh_port'] = 22",
        "import builtins\nbuiltins.__import__ = own_import",
        "import paramiko.file\nparamiko.file.u = str",
        "from pyinfra.operations import apt\napt.packages._inner()",
    ],
)
def test_patch_is_recognized(source):
    assert len(list(patches_in(source))) == 1


def test_no_other_module_patches_pyinfra_or_paramiko():
    files = {*KIT.glob("*.py"), *(file for folder in PACKAGES for file in folder.rglob("*.py"))}
    others = files - {Path(pyinfra_internals.__file__)}
    assert {(file, text) for file in others for text in patches_in(file.read_text())} == set()
