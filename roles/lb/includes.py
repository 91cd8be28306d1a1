"""Resolves nginx's `include` directives, by adding the included directives to the parsed blocks."""

from collections.abc import Iterator, Mapping
from fnmatch import fnmatchcase
from functools import cache
from posixpath import dirname, join, normpath

from roles.lb.paths import LbPaths
from roles.lb.syntax import Directive, parse

# The path and the text of each file.
NginxFiles = tuple[tuple[str, str], ...]
# The blocks that contain directives ("" is a whole file). Blocks such as `map` contain data
# instead.
WITH_DIRECTIVES = ("", "http", "server", "location", "if")
# Stops the recursion if a file includes itself. Reporting that mistake is left to nginx.
DEEPEST_INCLUDE = 8


def pattern_of(include: Directive) -> str:
    return normpath(join(dirname(LbPaths.nginx_conf), include.value))


def matches(pattern: str, path: str) -> bool:
    wanted, found = pattern.split("/"), path.split("/")
    return len(wanted) == len(found) and all(map(fnmatchcase, found, wanted))


def included_patterns(block: Directive) -> list[str]:
    """Return the absolute paths, perhaps with wildcards, of the files that a block includes."""
    includes = (e for e in block.below("include") if e.parent and e.parent.name in WITH_DIRECTIVES)
    return list(dict.fromkeys(map(pattern_of, includes)))


def _add_included(block: Directive, files: Mapping[str, str], depth: int = 0) -> Directive:
    """Insert each included file's directives after the `include`. Skip missing files."""
    children = []
    for child in block.children:
        children.append(child)
        if child.name == "include" and depth < DEEPEST_INCLUDE:
            for each in _included(child, files, depth + 1):
                each.parent, each.include = block, child
                children.append(each)
        elif child.inside and child.name in WITH_DIRECTIVES:
            _add_included(child, files, depth)
    block.children = children
    return block


def _included(include: Directive, files: Mapping[str, str], depth: int) -> Iterator[Directive]:
    pattern = pattern_of(include)
    for path in sorted(path for path in files if matches(pattern, path)):
        yield from _add_included(parse(files[path], path), files, depth).children


@cache
def http_block(files: NginxFiles) -> Directive:
    """Return the http block with its includes resolved. It is empty if `files` lacks nginx.conf."""
    texts, main = dict(files), LbPaths.nginx_conf
    whole = _add_included(parse(texts.get(main, ""), main), texts)
    return next(iter(whole.named("http")), Directive(["http"]))


def in_configuration(text: str, files: NginxFiles, instead_of: str = "") -> Directive:
    """Parse a site's file, resolve its includes, and add what it inherits from the http block.

    The http block in `files` may already include an installed copy of the site's file. Pass the
    path of that copy as `instead_of`, so that directives such as `upstream` don't appear twice.
    """
    top = _add_included(parse(text), dict(files))
    shared = (each for each in http_block(files).children if each.name != "server")
    top.children += [each for each in shared if each.file != instead_of]
    return top
