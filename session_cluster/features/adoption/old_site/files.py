"""Writes the nginx file, the JAR and the secrets that `init --adopt` copies from the old site."""

import re
from collections.abc import Mapping
from itertools import dropwhile
from os.path import lexists, relpath
from pathlib import Path

from roles.agent.slots.environment_file import Environment, environment_text
from roles.app.passwords import secrets_in_text
from roles.engine.errors import RefusedError
from roles.lb.syntax import Directive, parse
from session_cluster.features.adoption.old_site.converted_settings import Carried
from session_cluster.features.adoption.old_site.site_choice import OldSite

# `NGINX_SECRET` matches the name of a directive, header or variable that may be followed by a
# secret. `NO_SECRET` matches values that aren't secret even after such a name, for example `off` or
# an nginx variable.
NGINX_SECRET = re.compile(r"(?i)authorization|api.?key|token|secret|password|secure_link_md5")
NO_SECRET = re.compile(r"(?i)|on|off|always|build|=|!=|\d{1,4}|((basic|bearer) )?(\$\w+)+")
# Directives whose values are not secret: paths, host names and header names.
PUBLIC_DIRECTIVES = re.compile(
    r"(?i)(location|server_name|root|alias|include|\w+_(log|file|certificate\w*|(pass|hide)_header)"
    r"|add_header (access-control-\S+|vary)) .*",
    re.DOTALL,
)


class AdoptedFiles:
    """The files to write, by path relative to the inventory's folder.

    `add_secrets` and `add_nginx` return the settings that refer to the files which they add.
    """

    def __init__(self, inventory: Path) -> None:
        self.inventory, self.private = inventory, Path("private", inventory.stem)
        self.files: dict[Path, bytes] = {}

    def add_jar(self, name: str, content: bytes) -> str:
        """Add the JAR as a private file, because it may contain passwords; return its path."""
        self.files[self.private / name] = content
        return str(self.private / name)

    def add_secrets(self, carried: Carried) -> dict[str, object]:
        paths = {name: self.private / "files" / name for name in carried.files}
        self.files |= {paths[name]: content for name, content in carried.files.items()}
        found: dict[str, object] = (
            {"app_files": {n: str(path) for n, path in paths.items()}} if paths else {}
        )
        if carried.variables:
            self.files[self.private / "app.env"] = render_env_file(carried.variables).encode()
            found["app_env_file"] = str(self.private / "app.env")
        return found

    def add_nginx(self, old: OldSite, name: str) -> dict[str, object]:
        text = old.front.nginx_site_text(old.routes[old.front], name)
        path = (
            self.private if seems_secret(parse(text)) else Path("nginx")
        ) / f"{self.inventory.stem}.conf"
        self.files[path] = text.encode()
        files = (file for front, routes in old.routes.items() for file in front.files_of(routes))
        return {
            "nginx_site": str(path),
            "adopt_nginx": list(dict.fromkeys(files)),
            "adopt_apps": list(dict.fromkeys(each.endpoint for each in old.instances)),
        }

    def write(self, folder: Path) -> None:
        """Write the files. Private files are readable only by their owner, and ignored by Git."""
        for path in (self.private, *self.files):
            if lexists(folder / path):
                raise RefusedError(
                    f"{folder / path} exists and stays as it is: delete it to start again."
                )
        (folder / self.private).mkdir(mode=0o700, parents=True)
        for path, content in {self.private / ".gitignore": b"*\n", **self.files}.items():
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).touch(mode=0o600 if path.is_relative_to(self.private) else 0o666)
            (folder / path).write_bytes(content)

    @property
    def written(self) -> str:
        folder = self.inventory.parent
        public = [
            relpath(folder / path) for path in self.files if not path.is_relative_to(self.private)
        ]
        return (
            f"Wrote {' and '.join([*public, f'{relpath(folder / self.private)}/'])}, which has the "
            "secrets. Git ignores that folder: keep a copy elsewhere."
        )


def seems_secret(directive: Directive) -> bool:
    """Return whether a directive, or any nested directive, has a literal password or token."""
    words = [word.strip("()") for word in directive.words]
    if directive.name == "map":
        words += [each.name for each in directive.children if each.name != "default"]
    # Find the first word that matches NGINX_SECRET, and treat the words after it as possible
    # secrets. In `proxy_set_header X-Api-Key abc`, X-Api-Key matches, so abc may be a secret.
    _, *values = list(dropwhile(lambda word: not NGINX_SECRET.search(word), words)) or [""]
    line = " ".join(words)
    if PUBLIC_DIRECTIVES.fullmatch(line):
        values = []
    values += secrets_in_text(line) + re.findall(r"(?i)\bbearer (\S+)", line)
    return not all(map(NO_SECRET.fullmatch, values)) or any(map(seems_secret, directive.children))


def render_env_file(variables: Mapping[str, str]) -> str:
    """Return an `app_env_file` with these values, which a deploy reads without expansions."""
    return environment_text(Environment(variables)).replace("$", r"\$")
