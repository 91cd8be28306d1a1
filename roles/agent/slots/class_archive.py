"""Keeps the kit's class data sharing archive from a JVM that has CDS or AOT options of its own.

Such a JVM may refuse to start with the archive, as with -XX:AOTCache or -XX:ArchiveClassesAtExit.
The archive is made after the release's first start, so only a later start would fail. All revisions
of a release share its java.options, which names the archive, so each slot decides for itself.
"""

import re

from roles.agent.machine.files import Files
from roles.agent.slots.slot import HostSlot

SHARING_OPTION = re.compile(
    r"-Xshare:|-XX:[+-]?\w*(AOT|SharedArchive|SharedSpaces|ArchiveClasses|ClassList|DynamicDump)"
)
# A file of options can change without a deploy, so it may always contain one of those options.
OPTIONS_FILE = re.compile(
    r"""-XX:(VMOptionsFile|Flags)=|\b(JAVA_OPTS|JDK_JAVA_OPTIONS)=(.*[\s"'])?@"""
)


def archive_mounts(files: Files, slot: HostSlot) -> list[str]:
    """Return the systemd directive that empties java.options for a slot, if it needs one."""
    options = "\n".join([files.text(slot.environment), *_drop_ins(files, slot)])
    if not (SHARING_OPTION.search(options) or OPTIONS_FILE.search(options)):
        return []
    paths = re.findall(r"^ExecStart=.* @(\S+/java\.options)", files.text(slot.unit_file), re.M)
    return [f"BindReadOnlyPaths=/dev/null:{path}" for path in paths]


def _drop_ins(files: Files, slot: HostSlot) -> list[str]:
    """Return the texts of a slot's drop-ins, and of the environment files that they name."""
    folders = (f"{slot.layout.unit_file}.d", f"{slot.unit_file}.d")
    paths = (f"{folder}/{name}" for folder in folders for name in files.names(folder))
    text = "\n".join(files.text(path) for path in paths if path.endswith(".conf"))
    return [text, *map(files.text, re.findall(r"^EnvironmentFile=-?(/\S+)", text, re.M))]
