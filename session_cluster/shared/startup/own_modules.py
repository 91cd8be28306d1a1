"""Lets only the operator's own files import from the current folder.

pyinfra adds that folder to Python's path. A file there would then stand in for a module that a
library only tries to import, such as brotli or gssapi. This module imports only what Python
has loaded at its start, because such a file could stand in for anything else.
"""

import os
import sys


def hide_own_modules() -> None:
    here = os.getcwd()
    sys.path[:] = [folder for folder in sys.path if folder not in (".", here)]
    # It may be a checkout, in which Python finds the kit itself.
    if os.path.normpath(f"{__file__}/../../../..") == here:
        show_own_modules()


def show_own_modules() -> None:
    sys.path.append(os.getcwd())
