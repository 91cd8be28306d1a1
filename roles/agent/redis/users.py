"""Reads and writes the ACL files of Redis and Sentinel, and the files with their passwords.

During a rotation, two more files can exist next to the FILE that has a user's current password:

FILE.coming    the next password, which is already valid
FILE.leaving   the hashes of earlier passwords, which remain valid until the rotation's last step

So no client is locked out, and an interrupted rotation can resume.
"""

import os
import re
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from roles.agent.machine.files import Files
from roles.agent.redis.client import Command
from roles.agent.slots.fingerprint import sum_of

ADMIN, ADMIN_RIGHTS = "default", "~* &* +@all"
# Marks a key pattern as that of a cache. To Redis, it is a right to read that the user has anyway.
CACHE_MARK = "%R~"


class User(NamedTuple):
    """A user whom a deploy sets up."""

    name: str
    password_file: str
    rights: str = ""


def user_lines(acl: str) -> dict[str, str]:
    """Return an ACL file's lines by the name of their user."""
    return {line.split()[1]: line for line in acl.splitlines() if line.startswith("user ")}


def key_prefixes(line: str) -> list[str]:
    """Return the prefixes of the keys that a user may use. An app's first is for its sessions."""
    return re.findall(r"(?<= )~(\S*)\*(?!\S)", line)


def cache_prefixes(line: str) -> list[str]:
    """Return the prefixes of an app's caches. An app with every key names no other prefixes."""
    others = key_prefixes(line)[1:]
    if "" in others:
        return list(filter(None, others))
    return re.findall(rf"(?<= ){CACHE_MARK}(\S+)\*(?!\S)", line)


def acl_text(files: Files, users: Iterable[User], others: str, replaced: Iterable[str]) -> str:
    """Return an ACL file with `users`, and with the users of `others` that aren't `replaced`.

    The lines are sorted, so that the file doesn't depend on which app was deployed last.
    """
    lines = user_lines(others)
    for name in replaced:
        lines.pop(name, None)
    lines |= {each.name: " ".join(["user", each.name, *_rules(files, each)]) for each in users}
    return "".join(f"{line}\n" for line in sorted(lines.values()))


def user_commands(files: Files, users: Iterable[User]) -> list[Command]:
    """Return the commands that set users up in a running service.

    ACL LOAD would close every app's connections before Redis 7.4.
    """
    return [("ACL", "SETUSER", each.name, "reset", *_rules(files, each)) for each in users]


def _rules(files: Files, user: User) -> list[str]:
    return ["on", *password_rules(files, user.password_file), *user.rights.split()]


def password_rules(files: Files, file: str) -> list[str]:
    """Return the hashes of all valid passwords, as ACL rules."""
    passwords = [files.line(file), *filter(None, [files.line(f"{file}.coming")])]
    hashes = {*map(sum_of, passwords), *files.text(f"{file}.leaving").split()}
    return sorted(f"#{each}" for each in hashes)


def with_passwords(acl: str, rules: Mapping[str, list[str]]) -> str:
    """Replace the passwords of the users in `rules`, and nothing else."""
    for name, line in user_lines(acl).items():
        if name in rules:
            user, _, state, *others = (word for word in line.split() if not word.startswith("#"))
            changed = " ".join([user, name, state, *rules[name], *others])
            acl = re.sub(f"(?m)^{re.escape(line)}$", changed.replace("\\", r"\\"), acl)
    return acl


def ensure_password(files: Files, file: str, password: str = "") -> None:
    """Store a password. Without one, keep the stored password or generate one."""
    stored = files.line(file)
    if (wanted := password or stored or os.urandom(32).hex()) != stored:
        files.write(file, wanted)


def is_rotating(files: Files, file: str) -> bool:
    return bool(files.text(f"{file}.coming") or files.text(f"{file}.leaving"))
