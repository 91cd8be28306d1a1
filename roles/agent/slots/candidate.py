"""Writes the files of the revision (a release plus its settings) that a JVM will run next.

The revision is either new, or a copy of a stored revision, as in a rollback.
"""

from binascii import a2b_base64, b2a_base64
from collections.abc import Mapping
from typing import NamedTuple

from roles.agent.earlier_formats.in_slots.old_revisions import missing_redis_setup
from roles.agent.machine.files import Files
from roles.agent.slots.environment import CONFIGURE_ACTIONS, with_redis_password, with_redis_place
from roles.agent.slots.environment_file import environment_text, parse_environment, read_environment
from roles.agent.slots.layout import Layout
from roles.agent.slots.outdated import with_current_network, with_installed_java


class NewRevision(NamedTuple):
    """The texts that `write_new_revision` writes as files into a new revision's folder."""

    release: str
    environment: str = ""
    properties: str = ""
    unit_text: str = ""
    migrations: str = ""
    locations: str = ""
    # The files from the setting `app_files`. Each file is one line: "NAME BASE64_CONTENT".
    file_lines: str = ""
    journey: str = ""
    # Whether earlier releases survive each migration that this deploy runs.
    verdicts: str = ""


class CurrentRedisAccess(NamedTuple):
    """The current Redis password, and an environment file with Redis's hosts and TLS settings.

    Both may be empty.
    """

    redis_password: str
    redis_place: str


def file_lines(contents: Mapping[str, bytes]) -> str:
    """Encode files as one string, with a line of name and base64 content per file."""
    return "".join(f"{name} {b2a_base64(data).decode()}" for name, data in contents.items())


def decoded_files(lines: str) -> dict[str, bytes]:
    pairs = (line.partition(" ") for line in lines.splitlines())
    return {name: a2b_base64(content) for name, _, content in pairs}


def write_new_revision(files: Files, folder: str, new: NewRevision) -> None:
    write_settings(files, folder, new)
    files.write(f"{folder}/unit", new.unit_text)
    files.write(f"{folder}/release", f"{new.release}\n")
    files.write(f"{folder}/journey", new.journey)
    if new.verdicts:
        files.write(f"{folder}/verdicts", new.verdicts)
    write_migrations(files, folder, new)


def write_settings(files: Files, folder: str, new: NewRevision) -> None:
    files.write(f"{folder}/environment", new.environment)
    files.write(f"{folder}/properties", new.properties)
    for name, content in decoded_files(new.file_lines).items():
        files.write(f"{folder}/files/{name}", content)


def write_migrations(files: Files, folder: str, new: NewRevision) -> None:
    for name, content in (("migrations", new.migrations), ("locations", new.locations)):
        if content:
            files.write(f"{folder}/{name}", content)
        else:
            files.remove(f"{folder}/{name}")


def copy_kept_revision(
    files: Files, layout: Layout, revision: str, folder: str, new: NewRevision
) -> None:
    """Copy a stored revision. `new` has its settings with today's secrets, if any have changed."""
    files.copy_folder(f"{layout.revisions}/{revision}", folder)
    if new.environment:
        write_settings(files, folder, new)


def adapt_to_hosts(
    files: Files, layout: Layout, folder: str, redis: CurrentRedisAccess, address: str
) -> None:
    """Give the copy of a stored revision today's Redis, network and Java."""
    environment = read_environment(files, f"{folder}/environment")
    environment = with_redis_password(environment, redis.redis_password)
    environment = with_redis_place(
        environment, layout.app_name, parse_environment(redis.redis_place)
    )
    running = read_environment(files, f"{layout.healthy}/environment")
    environment = with_current_network(environment, running, address)
    missing = missing_redis_setup(environment.variables, CONFIGURE_ACTIONS)
    files.write(f"{folder}/environment", environment_text(environment.with_variables(missing)))
    units = files.text(f"{folder}/unit"), files.text(f"{layout.healthy}/unit")
    files.write(f"{folder}/unit", with_installed_java(files, *units))
