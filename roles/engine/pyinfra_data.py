"""The keys of a host's data that belong to pyinfra, and those of them that a deploy refuses.

They are listed here so that settings can be checked without loading pyinfra; a unit test compares
them with pyinfra's.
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
# How to become root on a host, and what its shell may need: a proxy, another shell, or a temporary
# folder without noexec.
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
# pyinfra would apply these to every operation: run it once, skip it, ignore its errors, ...
STEERING_KEYS = frozenset(
    {
        *("_chdir", "_continue_on_error", "_get_pty", "_if", "_ignore_errors", "_parallel"),
        *("_retries", "_retry_delay", "_retry_until", "_run_once", "_serial", "_stdin"),
        *("_success_exit_codes", "_timeout", "name"),
    }
)
PLAIN_DATA = (int, float, list, tuple, dict, type(None))


def steering_sentence(key: str) -> str:
    return (
        f"{key} is not allowed: it changes how the deploy runs its steps, which could lose "
        "sessions. Remove it from the inventory, group_data/ and --data."
    )


def shell_error(data: Mapping[str, Any]) -> str | None:
    """Report a key of SHELL_KEYS whose value has the wrong type; None if there is none.

    Doesn't show the value, which may be a password.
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
    # pyinfra may have wrapped a string in an object that masks it.
    return isinstance(value, Mapping) and all(
        isinstance(name, str) and not isinstance(text, PLAIN_DATA) for name, text in value.items()
    )
