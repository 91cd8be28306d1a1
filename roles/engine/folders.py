"""The folders of this machine that the kit reads."""

from pathlib import Path

# A checkout, or the folder of installed packages.
_ROOT = Path(__file__).parents[2]
# Contains deploy.py, templates/ and group_data/ with the defaults; see setup/wheel.py.
KIT = _ROOT / "session_cluster_kit" if (_ROOT / "session_cluster_kit").is_dir() else _ROOT
# The packages that have scripts/ folders.
PACKAGES = (_ROOT / "roles", _ROOT / "session_cluster")
# Relative paths in settings start in the folder where the command has started.
BASE = Path.cwd()
