"""pyinfra's internals that the kit relies on are still as expected."""

import inspect
import json
import subprocess
import sys
from importlib.metadata import version

import pytest
from pyinfra.api.state import BaseStateCallback

from roles.engine import pyinfra_internals
from roles.engine.pyinfra_internals import RunCallbacks

# Functions that the kit replaces or calls, with their parameters.
INTERNALS = {
    "pyinfra_cli.cli:_set_override_data": (
        *("data", "ssh_user", "ssh_key", "ssh_key_password", "ssh_port", "ssh_password"),
    ),
    "pyinfra_cli.prints:json_encode": ("obj",),
    "paramiko.file:u": ("s", "encoding"),
    "pyinfra.connectors.ssh:execute_command_with_sudo_retry": (
        *("host", "command_arguments", "execute_command"),
    ),
    "pyinfra_cli.inventory:_get_groups_from_filename": ("inventory_filename",),
    "pyinfra_cli.inventory:_get_group_data": ("dirname_or_filename",),
    "pyinfra_cli.inventory:get_ssh_config": ("user_config_file",),
    "pyinfra.connectors.sshuserclient.client:get_ssh_config": ("user_config_file",),
    "pyinfra.connectors.sshuserclient.client:get_host_keys": ("filenames",),
    "pyinfra.connectors.util:getpass": ("prompt", "stream"),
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
