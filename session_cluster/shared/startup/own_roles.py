"""Lets the operator's Python files import a `roles` package that the operator has written.

The kit also has a package named `roles`, and both packages may have modules of the same name, such
as roles.app. So the operator's package is loaded as `own_roles`, and import statements in the
operator's files are redirected to it.
"""

import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path

from roles.engine.folders import KIT, PACKAGES
from roles.engine.pyinfra_internals import redirect_imports

ALIAS = "own_roles"


def admit_own_roles() -> None:
    """Redirect the operator's imports to ./roles, if the operator has such a folder."""
    folder = Path.cwd() / "roles"
    if not folder.is_dir() or any(map(folder.samefile, PACKAGES)):
        return

    def redirect(name: str, importer: str) -> str:
        package, *path = name.split(".")
        if package != "roles" or _is_kits_file(importer) or not _has_module(folder, path):
            return name
        _load_package(folder)
        return ".".join([ALIAS, *path])

    redirect_imports(redirect)


def admit_own_functions() -> None:
    """Let pyinfra's command line call a function in the operator's `roles` package.

    This appends ./roles to the search path of the kit's `roles` package. If both packages have a
    module of the same name, Python imports the kit's module.

    The redirection in `admit_own_roles` doesn't cover this case. pyinfra loads the function without
    an import statement, and before config.py has set up the redirection.
    """
    sys.modules["roles"].__path__.append("roles")


def _is_kits_file(name: str) -> bool:
    file = Path(name).absolute()
    return file.parent in (KIT, KIT / "group_data") or any(map(file.is_relative_to, PACKAGES))


def _has_module(folder: Path, path: Sequence[str]) -> bool:
    """Return whether the operator's `roles` folder contains the module.

    A module that the folder lacks is imported from the kit's `roles` package. For example, the
    operator may have copied the kit's group_data/all.py, along with imports of the kit's modules.
    """
    return not path or bool(PathFinder.find_spec(path[-1], [str(folder.joinpath(*path[:-1]))]))


def _load_package(folder: Path) -> None:
    if ALIAS in sys.modules:
        return
    main = folder / "__init__.py"
    spec = spec_from_file_location(ALIAS, main) if main.exists() else None
    package = sys.modules[ALIAS] = module_from_spec(spec or ModuleSpec(ALIAS, None))
    package.__path__ = [str(folder)]
    if spec and spec.loader:
        spec.loader.exec_module(package)
