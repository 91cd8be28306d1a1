"""Prints the files included by the operator's nginx file, in the format of `nginx -T`.

The setting `nginx_site` names the operator's file. `nginx -T` shows only the installed
configuration, but this module also works before the operator's file is installed.
"""

import re
from base64 import b64encode
from fnmatch import fnmatchcase
from os.path import dirname, join, normpath
from typing import NamedTuple

from roles.agent.machine.files import Files, as_bytes
from roles.agent.machine.machine import Machine

INCLUDE = r"""(?m)(?:^|[;{}])[ \t]*include\s+["']?([^\s;"']+)"""


class Includes(NamedTuple):
    """The arguments of `main`.

    `own_includes` has the absolute paths that nginx_site includes, one per line. The paths may have
    wildcards. `nginx_conf` is the path of nginx.conf, whose folder is the base of relative
    includes.
    """

    own_includes: str
    nginx_conf: str


def main(machine: Machine, asked: Includes) -> None:
    files, patterns = machine.files, asked.own_includes.splitlines()
    found: dict[str, str] = {}
    while patterns:
        for path in _matching(files, patterns.pop()):
            if path not in found and files.exists(path) and not files.is_folder(path):
                found[path] = files.text(path)
                nested = re.findall(INCLUDE, re.sub(r"(?m)(^|\s)#.*", "", found[path]))
                patterns += (normpath(join(dirname(asked.nginx_conf), each)) for each in nested)
    printed = "".join(f"# configuration file {path}:\n{text}\n" for path, text in found.items())
    machine.say(f"nginx_includes {b64encode(as_bytes(printed)).decode()}")


def _matching(files: Files, pattern: str) -> list[str]:
    if not re.search(r"[*?\[]", pattern):
        return [pattern]
    above, _, wanted = pattern.rpartition("/")
    return [
        f"{folder}/{name}"
        for folder in _matching(files, above)
        for name in files.names(folder)
        if fnmatchcase(name, wanted) and not name.startswith(".")
    ]
