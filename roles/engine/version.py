"""The version of the kit."""

import re
from decimal import Decimal

from roles.engine.errors import RefusedError

VERSION = "0.9.0"
# The version of the format in which the hosts store the kit's state:
# 1. A folder for each release.
# 2. Two instances of the app in one systemd unit.
# 3. Slots (an app server's two JVM instances, blue and green).
# 4. A slot may have taken over the sessions of earlier slots. The nginx configuration of an older
#    kit version wouldn't route requests to these sessions.
HOST_FORMAT = 4


def _numbers(version: str) -> list[Decimal]:
    # The version may come from the inventory, so it can be any text. int() would raise ValueError
    # for a number with thousands of digits, whereas Decimal has no such limit.
    return [Decimal(number) for number in re.findall(r"\d+", version)]


def refuse_newer_inventory(minimum: object) -> None:
    if _numbers(str(minimum)) > _numbers(VERSION):
        raise RefusedError(
            f"The inventory needs version {minimum} of the kit (minimum_version), but this is "
            f"{VERSION}: install the newer version."
        )
