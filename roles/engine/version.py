"""The version of the kit."""

import re
from decimal import Decimal

from roles.engine.errors import RefusedError

VERSION = "0.5.0"
# Of the state on the hosts. 1 had folders of releases, 2 two instances in one unit, 3 has slots.
# In 4, a slot may have the sessions of earlier ones, which an older kit's nginx wouldn't find.
HOST_FORMAT = 4


def _numbers(version: str) -> list[Decimal]:
    # int() raises an error for thousands of digits.
    return [Decimal(number) for number in re.findall(r"\d+", version)]


def refuse_newer_inventory(minimum: object) -> None:
    if _numbers(str(minimum)) > _numbers(VERSION):
        raise RefusedError(
            f"The inventory needs version {minimum} of the kit (minimum_version), but this is "
            f"{VERSION}: install the newer version."
        )
