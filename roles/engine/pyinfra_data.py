"""Lists the keys in a host's data that configure pyinfra, including the keys that the kit refuses.

The lists are copied here so that settings can be validated without importing pyinfra. A unit test
checks that they match pyinfra's definitions.
"""

from collections.abc import Mapping
from typing import Any

_FLAGS = (
    *("_doas", "_dzdo", "_preserve_su_env", "_preserve_sudo_env", "_sudo"),
    *("_use_su_login", "_use_sudo_login"),
)
_TEXTS = (
    *("_doas_user", "_dzdo_user", "_shell_executable", "_su_password", "_su_shell", "_su_user"),
    *("_sudo_password", "_sudo_user", "_temp_dir"),
)
_ENVIRONMENT = "_env"
# The keys that tell pyinfra how to become root and how to run shell commands on a host. Users may
# need these keys to set an HTTP proxy, another shell or another temporary folder.
SHELL_KEYS = frozenset({*_FLAGS, *_TEXTS, _ENVIRONMENT})
SSH_FILES = frozenset({"ssh_config_file", "ssh_key", "ssh_known_hosts_file"})
SSH_NAMES = ("ssh_hostname", "ssh_user")
SSH_PASSWORDS = ("ssh_key_password", "ssh_password")
CONNECTION_KEYS = SHELL_KEYS | {
    *SSH_FILES,
    *SSH_NAMES,
    *SSH_PASSWORDS,
    *("ssh_allow_agent", "ssh_connect_retries", "ssh_connect_retry_max_delay"),
    *("ssh_connect_retry_min_delay", "ssh_file_transfer_protocol", "ssh_forward_agent"),
    *("ssh_look_for_keys", "ssh_paramiko_connect_kwargs", "ssh_port"),
    "ssh_strict_host_key_checking",
}
# The keys that the kit refuses. pyinfra would apply them to every operation, and so might skip a
# step, run it on one host only, or ignore its errors.
EXECUTION_CONTROL_KEYS = frozenset(
    {
        *("_chdir", "_continue_on_error", "_get_pty", "_if", "_ignore_errors", "_parallel"),
        *("_retries", "_retry_delay", "_retry_until", "_run_once", "_serial", "_stdin"),
        *("_success_exit_codes", "_timeout", "name"),
    }
)
PLAIN_DATA = (int, float, list, tuple, dict, type(None))


def execution_control_error(key: str) -> str:
    return (
        f"{key} is not allowed: it changes how the deploy runs its steps, which could lose "
        "sessions. Remove it from the inventory, group_data/ and --data."
    )


def shell_error(data: Mapping[str, Any]) -> str | None:
    """Return an error message if a key in `SHELL_KEYS` has a value of the wrong type.

    The message omits the value, which may be a password.
    """
    for key in sorted(SHELL_KEYS & data.keys()):
        value = data[key]
        if value is None:
            continue
        if key in _FLAGS and not isinstance(value, bool):
            expected = "true or false"
        elif key in _TEXTS and not isinstance(value, str):
            expected = "a string, in quotes if it looks like a number"
        elif key == _ENVIRONMENT and not _is_environment(value):
            expected = "a dictionary of strings"
        else:
            continue
        return f"{key} has the wrong type: expected {expected}."
    return None


def _is_environment(value: object) -> bool:
    # Each value should be a string, but pyinfra may wrap a secret string in an object that masks
    # it. A test for `str` would reject that wrapper. So reject only the types in PLAIN_DATA.
    return isinstance(value, Mapping) and all(
        isinstance(name, str) and not isinstance(text, PLAIN_DATA) for name, text in value.items()
    )
