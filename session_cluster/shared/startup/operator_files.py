"""Executes the operator's inventory and group_data files, and reports errors with line numbers."""

import ast
import sys
from collections.abc import Iterator, Mapping
from contextlib import redirect_stdout
from difflib import get_close_matches
from pathlib import Path
from tokenize import detect_encoding
from traceback import extract_tb
from types import FunctionType, ModuleType
from typing import Any

from roles.app.passwords import secrets_in_text
from roles.engine.errors import RefusedError
from roles.engine.known_secrets import without_secrets
from roles.engine.pyinfra_data import CONNECTION_KEYS, EXECUTION_CONTROL_KEYS
from roles.engine.text_files import decoded
from session_cluster.shared.cluster.settings import Settings

PYINFRA_KEYS = [
    name for name in (*CONNECTION_KEYS, *EXECUTION_CONTROL_KEYS) if name.startswith("_")
]
# JSON and YAML literals, with their Python equivalents.
LITERALS = {"true": "True", "false": "False", "null": "None", "yes": "True", "no": "False"}
# The kit's groups, and pyinfra's group of all hosts.
ROLES = ("lb", "app", "redis", "all")
HOST = 'a host is a name, "app1", or a name with its data, ("app1", {"ssh_hostname": "…"})'
# Far above any real site. The time to validate an inventory grows faster than its number of hosts.
MOST_HOSTS = 1000


def run_file(path: Path) -> dict[str, Any]:
    """Run a file and return its variables; raises RefusedError with the line of an error."""
    try:
        content = path.read_bytes()
    except OSError as error:
        raise RefusedError(f"{path} can't be read ({error.strerror}): make it readable.") from None
    source = decoded(content, str(path), _declared_encoding(path, content))
    lines = source.splitlines()
    try:
        tree = ast.parse(source, str(path))
    except SyntaxError as error:
        raise _error(path, lines, error.lineno, f"is not valid Python ({error.msg})") from None
    except (ValueError, RecursionError, MemoryError) as error:
        raise _error(path, lines, None, f"is not valid Python ({error})") from None
    for line, problem in _bare_annotations(tree):
        raise _error(path, lines, line, problem)
    names: dict[str, Any] = {"__file__": str(path)}
    try:
        # Send the output of any print() in the operator's file to stderr. On stdout, that output
        # would corrupt the JSON that the kit prints for other programs.
        with redirect_stdout(sys.stderr):
            exec(compile(tree, str(path), "exec"), names)
    except RefusedError:
        raise
    except Exception as error:
        frames = extract_tb(error.__traceback__)
        line_numbers = [frame.lineno for frame in frames if frame.filename == str(path)]
        problem = f"fails ({type(error).__name__}: {error})"
        literal = LITERALS.get(getattr(error, "name", None) or "")
        hint = f" In Python, write {literal}." if literal else ""
        raise _error(
            path, lines, line_numbers[-1] if line_numbers else None, problem, hint
        ) from None
    imported = set(_imported(tree))
    return {name: value for name, value in names.items() if name not in imported}


def _declared_encoding(path: Path, content: bytes) -> str:
    """Return the encoding in a coding line (PEP 263), or Python's default."""
    # Without other bytes than ASCII, `detect_encoding` fails only for an unknown encoding.
    lines = iter(content.decode("ascii", errors="ignore").encode().splitlines(keepends=True))
    try:
        return detect_encoding(lines.__next__)[0]
    except SyntaxError as error:
        raise RefusedError(
            f"{path} has a wrong coding line ({error.msg}): remove it, and save the file as UTF-8."
        ) from None


def settings_of(names: dict[str, Any]) -> dict[str, Any]:
    """Return a file's settings, without functions and private helpers (_name)."""
    wanted = names.get("__all__", names)
    return {
        name: value
        for name, value in names.items()
        if name in wanted
        and not _is_helper(name)
        and not isinstance(value, FunctionType | ModuleType | type)
    }


def _is_helper(name: str) -> bool:
    """Return whether a name is a private variable of the operator's file, and so not a setting.

    A leading underscore normally marks a private variable. The exceptions are pyinfra's settings,
    such as _sudo, and close misspellings of them, such as _sudoo. Misspellings count as settings so
    that validation reports them.
    """
    if not name.startswith("_"):
        return False
    return name.startswith("__") or not get_close_matches(name, PYINFRA_KEYS, cutoff=0.8)


def _error(
    path: Path, lines: list[str], line: int | None, problem: str, hint: str = ""
) -> RefusedError:
    where = f", line {line}," if line else ""
    text = lines[line - 1].strip() if line and line <= len(lines) else ""
    explanation = without_secrets(f"{problem}: {text}.", secrets_in_text(text))
    return RefusedError(f"{path}{where} {explanation}{hint}".replace(": .", "."))


def _bare_annotations(tree: ast.Module) -> Iterator[tuple[int, str]]:
    """Yield lines such as `session_profile: "sticky"`, which Python reads as a type annotation."""
    for node in tree.body:
        if isinstance(node, ast.AnnAssign) and node.value is None:
            value = node.annotation
            if isinstance(value, ast.Constant | ast.List | ast.Dict | ast.Tuple):
                wanted = f"{ast.unparse(node.target)} = {ast.unparse(value)}"
                yield node.lineno, f"sets nothing; write {wanted}"


def _imported(tree: ast.Module) -> Iterator[str]:
    for node in tree.body:
        if isinstance(node, ast.Import | ast.ImportFrom):
            for alias in node.names:
                yield alias.asname or alias.name.partition(".")[0]


def misnamed_file(folder: Path, groups: set[str]) -> str | None:
    """Return an error message if a group_data file would be ignored, like App.py or app.yml."""
    known = {group.lower(): group for group in groups}
    files = sorted(folder.iterdir()) if folder.is_dir() else []
    for file in files:
        group = known.get(file.stem.lower())
        if group is None or (file.stem in groups and file.suffix == ".py"):
            continue
        if file.suffix == ".py":
            return f"{file} is not read: the group is {group}, so rename it to {group}.py."
        if file.suffix.lower() in (".yml", ".yaml", ".json", ".toml"):
            return f"{file} is not read: put the settings into {group}.py, as name = value."
    return None


def groups_of(path: Path, names: Mapping[str, Any]) -> dict[str, Any]:
    """Return the groups of hosts; raises RefusedError for ignored entries or too many hosts."""
    groups = {
        name: _group(path, name, value)
        for name, value in names.items()
        if not name.startswith("_") and isinstance(value, list | tuple)
        # The lists named in ROLES are always groups. Any other list must look like a list of hosts.
        if name in ROLES or (name not in Settings.model_fields and _is_host_list(value))
    }
    lists = (group[0] if _has_data(group) else group for group in groups.values())
    count = len({host[0] if _is_pair(host) else host for hosts in lists for host in hosts})
    if count > MOST_HOSTS:
        raise RefusedError(
            f"{path} has {count:,} hosts: expected at most {MOST_HOSTS:,}. List only this site's "
            "hosts, and start the name of any other list with _."
        )
    return groups


def stray_settings(names: Mapping[str, Any]) -> dict[str, Any]:
    """Return the settings that are defined in an inventory file, where pyinfra ignores them."""
    return {name: value for name, value in names.items() if name in Settings.model_fields}


def _is_host_list(value: Any) -> bool:
    hosts = value[0] if _has_data(value) else value
    return all(isinstance(host, str) or _is_pair(host) for host in hosts)


def _group(path: Path, name: str, value: Any) -> Any:
    # A trailing comma, as in `app = [...],`, wraps the list in a tuple.
    if isinstance(value, tuple) and len(value) == 1 and isinstance(value[0], list):
        value = value[0]
    hosts = value[0] if _has_data(value) else value
    found: dict[str, Any] = {}
    for host in hosts:
        host_name, data = host if _is_pair(host) else (host, {})
        if not isinstance(host_name, str):
            raise RefusedError(f"{path}: the group {name} has {host!r}: {HOST}.")
        if host_name in found and found[host_name] != data:
            raise RefusedError(
                f"{path}: the group {name} has two hosts named {host_name}, and pyinfra would "
                "ignore one of them: give each its own name."
            )
        found[host_name] = data
    return value if _has_data(value) else list(hosts)


def _has_data(value: Any) -> bool:
    return _is_pair(value) and isinstance(value[0], list)


def _is_pair(value: Any) -> bool:
    """Return whether a value has the form (host name, data) or (list of hosts, data)."""
    return isinstance(value, tuple) and len(value) == 2 and isinstance(value[1], dict)
