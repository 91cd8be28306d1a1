"""Finds the kit's scripts by name, for tests that pass only the variables that they need."""

from roles.engine.declared_script import Script
from roles.engine.folders import PACKAGES, ROOT
from roles.engine.scripts import ENTRY_WRAPPERS, script_text

SHELL_FILES = {path.stem: path for each in PACKAGES for path in each.glob("**/scripts/*.sh")}
ENTRY_FILES = {
    path.stem: path for folder in ENTRY_WRAPPERS for path in ROOT.glob(f"roles/agent/{folder}/*.py")
}


def text_of_script(name, variables):
    path = (ENTRY_FILES | SHELL_FILES)[name]
    return script_text(Script(str(path.relative_to(ROOT))), variables)
