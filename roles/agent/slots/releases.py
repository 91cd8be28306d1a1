"""Checks the unpacked releases; release.sh writes their SHA256SUMS last."""

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine


def jar_sums(files: Files, folder: str) -> dict[str, str]:
    """Return the checksums of a release's JARs and WARs, by their relative paths."""
    lines = (line.partition("  ") for line in files.text(f"{folder}/SHA256SUMS").splitlines())
    return {path: checksum for checksum, _, path in lines}


def matches_its_sums(machine: Machine, folder: str) -> bool:
    return machine.commands.succeeds(
        "env", "-C", folder, "sha256sum", "--status", "-c", "SHA256SUMS"
    )


def is_whole(machine: Machine, folder: str) -> bool:
    """Checksums take CPU time from the site, so only missing or touched files make it compare."""
    untouched = ("-name", "*.[jw]ar", "!", "-newercc", f"{folder}/SHA256SUMS", "-printf", r"./%P\n")
    found = set(machine.commands.output("find", folder, *untouched).splitlines())
    return found == set(jar_sums(machine.files, folder)) or matches_its_sums(machine, folder)
