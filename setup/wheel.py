"""Adds the files that the commands read to the wheel, where roles/engine/folders.py finds them."""

from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# Not all of group_data/: it may have a site's own settings.
DEFAULTS = [f"group_data/{group}.py" for group in ("all", "app", "lb", "redis")]
FILES = ["*.py", "pyproject.toml", "docs", "templates", "tests/verify", *DEFAULTS]


class KitFiles(BuildHookInterface):  # type: ignore[type-arg]
    """A checkout that is installed as editable has the files already."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        root = Path(self.root)
        for path in (path for name in FILES if version != "editable" for path in root.glob(name)):
            build_data["force_include"][str(path)] = f"session_cluster_kit/{path.relative_to(root)}"
