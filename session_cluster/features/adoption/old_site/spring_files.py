"""Reads an app's configuration files and their imports, in the order that Spring does.

`init --adopt` prepares the kit to take over an app that was deployed by hand, and derives the kit's
settings from these files. The files remain on the host, and the app still reads them once the kit
deploys it.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from posixpath import basename, dirname, join, normpath, splitext

from roles.app.configuration import Configuration
from roles.app.documents import IMPORT, KINDS, Document
from roles.app.limits import MOST_CONFIGURATION_FILES
from roles.app.own_files import configuration_in
from roles.engine.errors import RefusedError
from session_cluster.features.adoption.old_site.front import RunningApp

LOCATION, MORE_LOCATIONS = "spring.config.location", "spring.config.additional-location"
# Spring's default for spring.config.location. Commas separate groups, and semicolons separate the
# locations of a group. Within a group, profile-specific files override the other files.
DEFAULT_LOCATIONS = (
    "optional:classpath:/;optional:classpath:/config/,"
    "optional:file:./;optional:file:./config/;optional:file:./config/*/"
)
# A location's prefix, path and extension hint, as in file:.env[.properties]
PLACE = re.compile(r"(?:optional:)?(?:([A-Za-z][\w-]*):(?://(?=/))?)?(.*?)(?:\[(\.\w+)\])?")
# File extensions, from the lowest precedence to the highest.
KIND_ORDER = (".yaml", ".yml", ".properties")
TREE_DEPTH = 10
# A function that computes the app's effective properties from parsed configuration files.
Configure = Callable[[Sequence[Document]], Configuration]


class SpringFiles:
    """The app's configuration from the JAR and from the host, for all Spring profiles.

    Later `documents` override earlier ones. `unread` lists the source types that only the app can
    read, such as configserver.
    """

    def __init__(
        self, instance: RunningApp, packaged: Sequence[Document], configure: Configure
    ) -> None:
        self._host, self._process, self._configure = instance.host, instance.process, configure
        self.documents: list[Document] = []
        self.unread: set[str] = set()
        self._count = 0
        without_files = configure(())
        self._names = without_files.values("spring.config.name") or ["application"]
        locations = without_files.value(LOCATION) or DEFAULT_LOCATIONS
        if "classpath:" in locations:
            self._add(packaged)
        for groups in (
            locations,
            without_files.value(MORE_LOCATIONS),
            without_files.value("spring.config.import"),
        ):
            for group in filter(None, groups.split(",")):
                self._add(self._read_group(group, None))

    def _add(self, documents: Sequence[Document]) -> None:
        for document in documents:
            self.documents.append(document)
            for group in document.values(IMPORT):
                resolved = self._configure(self.documents).resolved(group)
                self._add(self._read_group(resolved, document))

    def _read_group(self, group: str, importer: Document | None) -> list[Document]:
        found = [each for place in group.split(";") for each in self._read(place.strip(), importer)]
        # Skip circular imports.
        new = (each for each in found if each.file not in _files_leading_to(importer))
        plain_first = sorted(new, key=lambda document: bool(document.profile))
        return [replace(document, imported_by=importer) for document in plain_first]

    def _read(self, place: str, importer: Document | None) -> Iterator[Document]:
        parts = PLACE.fullmatch(place)
        source, raw_path, hint = parts.groups("") if parts else ("", "", "")
        folder = self._process.folder
        if source not in ("", "file", "configtree", "classpath"):
            self.unread.add(source)
            return
        if importer and not source and not raw_path.startswith("/"):
            # Spring looks for an import such as "db.yml" next to the importing file.
            folder = dirname(importer.file)
        # Skip locations inside the JAR, such as "classpath:db.yml". A plain "db.yml" is also inside
        # the JAR if a file in the JAR imports it. In that case, `folder` has no leading "/".
        if not raw_path or source == "classpath" or not folder.startswith("/"):
            return
        path = normpath(join(folder, raw_path))
        if source == "configtree":
            yield from self._read_tree(path)
        elif raw_path.endswith("/"):
            for name in self._names:
                yield from self._read_files(path, name, {kind: kind for kind in KIND_ORDER})
        else:
            stem, ending = (basename(path), "") if hint else splitext(basename(path))
            yield from self._read_files(dirname(path), stem, {ending: hint or ending})

    def _read_files(self, folder: str, stem: str, kinds: dict[str, str]) -> Iterator[Document]:
        """Read a file and its profile-specific variants; `kinds` maps extensions to formats."""
        paths = self._files_in(folder, depth=1)
        for ending, kind in kinds.items():
            name = re.compile(f"{re.escape(stem)}(?:-(.+))?{re.escape(ending)}")
            for path in paths:
                if kind in KINDS and (found := name.fullmatch(basename(path))):
                    for document in configuration_in({f"application{kind}": self._content(path)}):
                        yield replace(document, file=path, profile=found[1] or "")

    def _read_tree(self, folder: str) -> Iterator[Document]:
        """Read a `configtree:` folder, in which each file holds one property."""
        folder_depth = len(folder.split("/"))
        properties = tuple(
            (
                ".".join(path.split("/")[folder_depth:]),
                content.decode(errors="replace").rstrip("\r\n"),
            )
            for path in self._files_in(folder, TREE_DEPTH)
            if (content := self._content(path))
        )
        yield Document(folder, "", properties)

    def _files_in(self, folder: str, depth: int) -> list[str]:
        """List a folder's files down to `depth`; a trailing /* stands for every subfolder."""
        if basename(folder) != "*":
            return self._host.files_of(self._process, folder, 1, depth)
        return self._host.files_of(self._process, dirname(folder), 2, depth + 1)

    def _content(self, path: str) -> bytes:
        self._count += 1
        if self._count > MOST_CONFIGURATION_FILES:
            raise RefusedError(
                f"{self._host.name}: the app's configuration has more than "
                f"{MOST_CONFIGURATION_FILES:,} files, such as {path}: import fewer."
            )
        return self._host.read_as(self._process, path) or b""


def _files_leading_to(document: Document | None) -> list[str]:
    return [document.file, *_files_leading_to(document.imported_by)] if document else []
