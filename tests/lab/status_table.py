"""Read the table that `status` prints."""

import json
from typing import Any

from tests.lab.rig import Rig


def rows(cluster: Rig) -> dict[str, dict[str, Any]]:
    return read_rows(cluster.status("--json").output)


def read_rows(output: str) -> dict[str, dict[str, Any]]:
    # pyinfra's own messages follow it, from standard error.
    found, _ = json.JSONDecoder().raw_decode(output)
    return {row["host"]: row for row in found}
