"""Takes commands and settings out of a refusal's text, so that tests follow it as printed."""

import re
import shlex

from session_cluster.shared.startup.inputs import parse_data_options

ASSIGNMENT = re.compile(r'\b([a-z_]+)(?:=| = )("[^"]*"|\[[^]]*]|[\w.:,-]*\w|)')


def command_in(refusal: str, name: str, **placeholders: object) -> list[str]:
    """Return the arguments of a quoted `session-cluster` command, with its placeholders filled."""
    found = re.search(rf"`session-cluster ({name}\b[^`]*)`", refusal)
    assert found, refusal
    command = found[1]
    for placeholder, value in placeholders.items():
        assert placeholder in command, f"`{command}` lacks {placeholder}"
        command = command.replace(placeholder, str(value))
    return shlex.split(command)


def settings_in(refusal: str, after: str = "") -> dict[str, object]:
    """Return the settings in the clause that follows some words, as `--data` would read them."""
    assert after in refusal, refusal
    rest = refusal[refusal.index(after) + len(after) :]
    clause = re.split(r"[.,;:] |`", rest)[0]
    found = parse_data_options(f"{key}={value}" for key, value in ASSIGNMENT.findall(clause))
    assert found, refusal
    return found
