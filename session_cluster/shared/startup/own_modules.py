"""Removes the current folder, which may contain the operator's modules, from sys.path.

pyinfra adds the current folder to sys.path. When a library tries to import an optional dependency
such as brotli, Python could then execute a brotli.py from that folder. `hide_own_modules` prevents
this. `show_own_modules` adds the folder again, so that inventories and group_data can import the
operator's modules.

This module is imported while the current folder is still in sys.path. An import statement in this
file could therefore load one of the operator's files. So import only modules that Python has
already loaded at start-up.
"""

import os
import sys


def hide_own_modules() -> None:
    here = os.getcwd()
    sys.path[:] = [folder for folder in sys.path if folder not in (".", here)]
    # If the current folder is a checkout of the kit, Python needs it on the path to import the kit.
    if os.path.normpath(f"{__file__}/../../../..") == here:
        show_own_modules()


def show_own_modules() -> None:
    sys.path.append(os.getcwd())
