"""A file system in memory, for the agent."""

import stat
from contextlib import contextmanager
from functools import cache

from roles.agent.machine.files import Files, Status, as_bytes


class Node:
    """The content is bytes for a file, a dict for a folder, and a str for a symbolic link."""

    def __init__(self, content, mode=0o700, modified=0):
        self.content, self.mode, self.modified = content, mode, modified

    def copy(self):
        content = self.content
        if isinstance(content, dict):
            content = {name: node.copy() for name, node in content.items()}
        return Node(content, self.mode, self.modified)


KINDS = {bytes: stat.S_IFREG, dict: stat.S_IFDIR, str: stat.S_IFLNK}


@cache
def _parts(path):
    return tuple(filter(None, path.split("/")))


class MemoryFiles(Files):
    def __init__(self, clock):
        self._clock, self._root, self._locked = clock, Node({}), set()

    def load(self, folder):
        """Add a real folder's content, as if the folder were the root."""
        for each in sorted(folder.rglob("*")):
            path = f"/{each.relative_to(folder)}"
            if each.is_symlink():
                self.link(path, str(each.readlink()))
            elif each.is_dir():
                self.make_folder(path)
            elif each.is_file():
                self.write(path, each.read_bytes())

    def _find(self, path, follow_link=True, node=None):
        node, parts = node or self._root, _parts(path)
        for number, name in enumerate(parts, start=1):
            folder = node
            if type(folder.content) is not dict or not (node := folder.content.get(name)):
                return None
            if type(node.content) is str and (follow_link or number < len(parts)):
                is_absolute = node.content.startswith("/")
                if not (node := self._find(node.content, node=None if is_absolute else folder)):
                    return None
        return node

    def _content(self, path, kind, follow_link=True):
        node = self._find(path, follow_link)
        return node.content if node and type(node.content) is kind else None

    def _existing(self, path):
        if not (node := self._find(path, follow_link=False)):
            raise FileNotFoundError(path)
        return node

    def _put(self, path, node):
        folder, _, name = path.rpartition("/")
        if (entries := self._content(folder, dict)) is None:
            raise FileNotFoundError(folder)
        if self._content(path, dict, follow_link=False):
            raise OSError(f"Directory not empty: {path}")
        entries[name] = node

    def _make_folders(self, path):
        if not self._find(path):
            self._make_folders(path.rpartition("/")[0])
            self._put(path, Node({}))

    def _unlink(self, path):
        folder, _, name = path.rpartition("/")
        del self._find(folder).content[name]

    def read(self, path, start=0, limit=-1):
        content = self._content(path, bytes)
        return content and content[start : None if limit < 0 else start + limit]

    def read_untrusted(self, path, limit, start=0):
        return (self._content(path, bytes, follow_link=False) or b"")[start : start + limit]

    def status(self, path, follow_link=True):
        if not (node := self._find(path, follow_link)):
            return None
        mode = KINDS[type(node.content)] | node.mode
        return Status(mode, id(node), len(node.content), node.modified, node.modified)

    def names(self, folder):
        return sorted(self._content(folder, dict) or ())

    def link_target(self, path):
        return self._content(path, str, follow_link=False) or ""

    def write(self, path, content, mode=0o600, group=""):
        self._make_folders(path.rpartition("/")[0])
        content = as_bytes(content) if isinstance(content, str) else content
        old = self._find(path)
        modified = old.modified if old and old.content == content else self._clock.now()
        self._put(path, Node(content, mode, modified))

    def link(self, path, target):
        self._put(path, Node(target))

    def hard_link(self, path, existing):
        if self._find(path, follow_link=False):
            raise FileExistsError(path)
        self._put(path, self._existing(existing))

    def make_folder(self, path, mode=0o755, group=""):
        self._make_folders(path)
        self.permit(path, mode)

    def permit(self, path, mode, group=""):
        self._existing(path).mode = mode

    def move(self, source, destination):
        self._put(destination, self._existing(source))
        self._unlink(source)

    def copy_folder(self, source, destination):
        self.remove(destination)
        self._make_folders(destination)
        self._put(destination, self._existing(source).copy())

    def remove(self, *paths):
        for path in paths:
            if self._find(path, follow_link=False):
                self._unlink(path)

    @contextmanager
    def lock(self, path):
        taken = set()

        def try_to_lock():
            taken.update({path} - self._locked)
            self._locked |= taken
            return bool(taken)

        try:
            yield try_to_lock
        finally:
            self._locked -= taken
