"""Lets only the operator's own files import from the current folder.

pyinfra adds the current folder to sys.path. A file in that folder could then be executed in place
of a library's optional dependency, such as brotli or gssapi. This module is loaded while the folder
is still in sys.path, so its own imports could be shadowed too. It therefore imports only modules
that Python has already loaded at start-up.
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
