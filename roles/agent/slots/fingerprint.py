"""Computes fingerprints: checksums of the app's environment, properties, unit and release.

Both the hosts and the control machine use this module, so their results can be compared.
"""

from collections.abc import Mapping
from hashlib import sha256
from os.path import basename

from roles.agent.machine.files import Files, as_bytes
from roles.agent.slots.layout import Layout

REVISION_FILES = ("environment", "properties", "unit")


def sum_of(*texts: str) -> str:
    return sha256(as_bytes("".join(texts))).hexdigest()


def shared_sum(contents: Mapping[str, bytes | None]) -> str:
    """Return the checksum of the files that an app server's blue and green JVM have in common.

    `contents` maps each file's path to its content.
    """
    return sha256(b"".join(contents[path] or b"" for path in sorted(contents))).hexdigest()


def app_fingerprint(environment: str, properties: str, unit: str, release: str) -> str:
    return sum_of(" ".join([*map(sum_of, (environment, properties, unit)), release]))


def installed_fingerprint(files: Files, layout: Layout, unit_file: str) -> str:
    """Return the checksum of the installed environment, properties, unit and current release."""
    paths = (layout.environment_file, layout.properties_file, unit_file)
    environment, properties, unit = map(files.text, paths)
    release = basename(files.link_target(layout.current))
    return app_fingerprint(environment, properties, unit, release)


def write_fingerprint(files: Files, revision: str) -> None:
    """Compute and store the fingerprint of a revision (a release plus its settings).

    `revision` is the path of the folder that holds the revision's files.
    """
    environment, properties, unit = (files.text(f"{revision}/{name}") for name in REVISION_FILES)
    fingerprint = app_fingerprint(environment, properties, unit, files.line(f"{revision}/release"))
    files.write(f"{revision}/fingerprint", f"{fingerprint}\n")
