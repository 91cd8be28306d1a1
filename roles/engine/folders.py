"""The folders that the kit reads on the control machine."""

from pathlib import Path

# The root of the Git checkout, or site-packages if the kit is installed.
ROOT = Path(__file__).parents[2]
# The folder with deploy.py, templates/ and the default settings in group_data/. In an installed
# kit, these files are in session_cluster_kit/ (see setup/wheel.py).
KIT = ROOT / "session_cluster_kit" if (ROOT / "session_cluster_kit").is_dir() else ROOT
# The packages that have scripts/ folders.
PACKAGES = (ROOT / "roles", ROOT / "session_cluster")
# The working directory at startup. Relative paths in settings are resolved against it.
BASE = Path.cwd()
