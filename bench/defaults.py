"""The settings' default values, for benchmarks that have no inventory."""

from runpy import run_path

from roles.engine.folders import KIT
from session_cluster.shared.cluster.cluster import GROUPS
from session_cluster.shared.cluster.settings import Settings


def default_data() -> dict[str, object]:
    files = [KIT / f"group_data/{group}.py" for group in ("all", *GROUPS)]
    found = {name: value for file in files for name, value in run_path(str(file)).items()}
    return {name: found[name] for name in Settings.model_fields if name in found}
