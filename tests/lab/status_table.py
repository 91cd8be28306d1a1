"""Read the table that `status` prints."""

import json
from typing import Any


def read_rows(output: str) -> dict[str, dict[str, Any]]:
    # pyinfra's own messages follow it, from standard error.
    found, _ = json.JSONDecoder().raw_decode(output)
    return {row["host"]: row for row in found}
