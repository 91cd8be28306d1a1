"""Finds the app's own classes in nested JARs, where a build with several modules puts them."""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from zipfile import ZIP_STORED, ZipFile

from roles.app.archive import UNREADABLE, read_archive, read_entry, stored_entry
from roles.app.limits import CLASS_SIZE

# Packages that many unrelated projects share, so the third part of a name identifies the project.
SHARED_PACKAGES = {
    *("org.springframework", "org.apache", "org.eclipse", "io.spring"),
    *("io.github", "com.github", "com.gitee", "com.google"),
}
# A JAR ends with the list of its files. This many bytes show to which project it belongs.
TAIL_SIZE = 64 * 1024


def project_folders(class_names: Iterable[str]) -> tuple[str, ...]:
    """Return the top packages of some classes as folders, such as "com/example/"."""
    folders = set()
    for name in class_names:
        if package := name.split(".")[:-1]:
            length = 3 if ".".join(package[:2]) in SHARED_PACKAGES else 2
            folders.add("/".join(package[:length]) + "/")
    return tuple(sorted(folders))


def module_classes(archive: ZipFile, folders: tuple[str, ...]) -> Iterator[tuple[str, bytes]]:
    """Yield the name and bytecode of each class of a nested JAR that is in one of the `folders`."""
    assert archive.fp is not None
    for entry in archive.infolist():
        if not entry.filename.endswith(".jar") or entry.compress_type != ZIP_STORED:
            continue
        stream = stored_entry(archive.fp, entry)
        stream.seek(stream.size - TAIL_SIZE)
        tail = stream.read(TAIL_SIZE) or b""
        if not any(folder.encode() in tail for folder in folders):
            continue
        with suppress(*UNREADABLE), read_archive(stream) as module:
            for file in module.namelist():
                if file.startswith(folders) and file.endswith(".class"):
                    name = file.removesuffix(".class").replace("/", ".")
                    yield name, read_entry(module, file, CLASS_SIZE)
