"""Finds the paths in an app's properties and JVM options that its systemd sandbox forbids."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from enum import Enum, auto
from pathlib import PurePosixPath
from posixpath import basename, dirname, normpath

from roles.app.artifact import Artifact
from roles.app.configuration import PLACEHOLDER, Configuration, PropertyEntry, boolean
from roles.app.folders import HIDDEN, checked_folder
from roles.app.settings import AppSettings
from roles.app.spring import canonical
from roles.engine.short_messages import shortened


class Use(Enum):
    """What the app does with a path."""

    READS = auto()
    WRITES_FILE = auto()
    WRITES_FOLDER = auto()
    # These two also need their files after a restart.
    KEEPS_FILE = auto()
    KEEPS_FOLDER = auto()


# Spring itself writes to these paths, so the app fails if it can't.
WRITTEN = {
    canonical("logging.file.name"): Use.WRITES_FILE,
    canonical("logging.file.path"): Use.WRITES_FOLDER,
    canonical("spring.servlet.multipart.location"): Use.WRITES_FOLDER,
    canonical("server.tomcat.basedir"): Use.WRITES_FOLDER,
    canonical("java.io.tmpdir"): Use.WRITES_FOLDER,
}
ACCESS_LOG = "server.tomcat.accesslog"
FILE_DATABASE = re.compile(
    r"(?:jdbc:(?:h2:(?:file:)?|sqlite:(?:file:)?|hsqldb:file:|derby:)|r2dbc:h2:file://)(~?/[^;?]+).*"
)
# The following patterns match canonical names: lower case, without separators.
KEY_FILE = re.compile(r"(spring|javaxnetssl).*((key|trust)store|location|certificate|privatekey)")
# The kit turns off the app's own TLS, and chooses the place of saved sessions.
UNUSED = re.compile(r"serverssl.*|serverservletsessionstoredir")
OWN_FOLDER = re.compile(
    r".*(upload|storage|attach|media|image|export|backup|data|files|log|index|cache|te?mp).*"
    r"(dir|directory|folder|path|location|root)"
)
# Other values with a leading slash are usually the paths of URLs.
ON_DISK = re.compile(r"/(data|home|mnt|opt|root|srv|tmp|usr|var)/.+")
URL_NAME = re.compile(r".*(url|uri|urls|page|pattern|patterns|mapping|contextpath|redirect)\d*")
JVM_FILE = re.compile(r"""(-XX:HeapDumpPath|-XX:ErrorFile|-Xlog)\S*?[=:]"?(/[^\s:"']+)""")
PRIVATE_TEMPORARY = ("/tmp", "/var/tmp")
SECRET_SOURCES = ("app_secrets", "app_env_file")
MOST_NESTING = 5


@dataclass(frozen=True)
class ForbiddenPath:
    """`name` is a property or option. Without `is_certain`, the app may never use the path so."""

    name: str
    sentence: str
    is_certain: bool


def forbidden_paths(
    artifact: Artifact, settings: AppSettings, secrets: Mapping[str, str]
) -> list[ForbiddenPath]:
    configuration = Configuration(artifact, settings, {**_set_on_the_host(settings), **secrets})
    found = []
    for entry, path, use, is_certain in _paths(configuration, settings):
        if problem := _problem(normpath(path), use, settings):
            shown = "a path" if entry.source in SECRET_SOURCES else shortened(path)
            remedy = _remedy(normpath(path), use, settings, entry.source in SECRET_SOURCES)
            place = f"{shortened(entry.name)} in {shortened(entry.source)}"
            doubt = "" if is_certain else ", unless the app works without that"
            sentence = f"{place} names {shown}, {problem}. {remedy}{doubt}."
            found.append(ForbiddenPath(entry.name, sentence, is_certain))
    return found


def _set_on_the_host(settings: AppSettings) -> dict[str, str]:
    """Return the values that systemd and the JVM supply for placeholders."""
    paths = settings.paths
    values = {
        "java.io.tmpdir": "/tmp",
        "user.home": paths.home,
        "user.dir": paths.app_state,
        "HOME": paths.home,
        "STATE_DIRECTORY": paths.app_state,
        "LOGS_DIRECTORY": paths.app_logs,
        "CACHE_DIRECTORY": paths.app_cache,
    }
    return {name: value for name, value in values.items() if name not in settings.app_environment}


def _paths(
    configuration: Configuration, settings: AppSettings
) -> Iterator[tuple[PropertyEntry, str, Use, bool]]:
    """Yield each absolute path with its property, its use, and whether that use is certain."""
    for name, entry in configuration.entries.items():
        if UNUSED.fullmatch(name) or not _is_resolvable(entry.text, configuration):
            continue
        value = configuration.resolved(entry.text).strip()
        path = re.sub(r"^file:(//)?", "", value)
        if database := FILE_DATABASE.fullmatch(value):
            file = re.sub("^~", settings.paths.home, database[1])
            yield entry, file, Use.KEEPS_FILE, name.startswith("spring")
        elif path.startswith("/") and (use := _use(name, path, configuration)):
            yield entry, path, *use
    for option, path in JVM_FILE.findall(settings.app_java_opts):
        is_folder = option.endswith("Path") and "." not in basename(path)
        use_of_option = Use.WRITES_FOLDER if is_folder else Use.WRITES_FILE
        # The JVM doesn't start without its log, but needs the other files only after a failure.
        yield PropertyEntry(option, path, "app_java_opts"), path, use_of_option, option == "-Xlog"


def _use(name: str, path: str, configuration: Configuration) -> tuple[Use, bool] | None:
    if name == canonical("logging.file.path") and configuration.value("logging.file.name"):
        return None
    if name in WRITTEN:
        return WRITTEN[name], True
    if name == canonical(f"{ACCESS_LOG}.directory"):
        is_enabled = boolean(configuration.value(f"{ACCESS_LOG}.enabled"))
        return (Use.WRITES_FOLDER, True) if is_enabled else None
    if not ON_DISK.fullmatch(path) or URL_NAME.fullmatch(name):
        return None
    if KEY_FILE.fullmatch(name):
        return Use.READS, True
    if OWN_FOLDER.fullmatch(name):
        is_disposable = re.search("log|cache|te?mp", name)
        return (Use.WRITES_FOLDER if is_disposable else Use.KEEPS_FOLDER), False
    return None if _is_in(path, *PRIVATE_TEMPORARY) else (Use.READS, False)


def _is_resolvable(text: str, configuration: Configuration, depth: int = 0) -> bool:
    """Return whether the kit knows the value of a placeholder that begins a path."""
    if not (found := PLACEHOLDER.search(text)):
        return True
    if entry := configuration.entries.get(canonical(found[1])):
        return depth < MOST_NESTING and _is_resolvable(entry.text, configuration, depth + 1)
    return found[2] is not None or "/" in text[: found.start()]


def _problem(path: str, use: Use, settings: AppSettings) -> str | None:
    paths = settings.paths
    if _is_in(path, *PRIVATE_TEMPORARY):
        is_enough = use in (Use.WRITES_FILE, Use.WRITES_FOLDER)
        return None if is_enough else "but the app gets its own /tmp, whose old files are deleted"
    own = (paths.app_state, paths.app_logs, paths.app_cache, "/dev", "/proc")
    if settings.app_user or _is_in(path, *own, *settings.app_folders, *settings.adopt_folders):
        return None
    if HIDDEN.fullmatch(path):
        return "but the sandbox hides home folders from the app"
    return None if use is Use.READS else "where the sandbox doesn't let the app write"


def _remedy(path: str, use: Use, settings: AppSettings, is_secret: bool) -> str:
    paths = settings.paths
    if use is Use.READS:
        as_file = f"Add the file to app_files, and name it in {paths.app_files_folder}/"
        return f"{as_file}. If the path is a folder, add it to app_folders"
    move = f"a path in {paths.app_state} or {paths.app_logs}"
    is_file = use in (Use.WRITES_FILE, Use.KEEPS_FILE)
    try:
        folder = checked_folder(dirname(path) if is_file else path, paths)
    except ValueError:
        return f"Set {move}"
    return f"Add {'its folder' if is_secret else folder} to app_folders, or set {move}"


def _is_in(path: str, *folders: str) -> bool:
    return any(map(PurePosixPath(path).is_relative_to, folders))
