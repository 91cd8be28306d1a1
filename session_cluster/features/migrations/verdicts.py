"""What a deploy has decided about its migrations, which the servers store for later rollbacks.

A rollback can't judge the migrations itself, because it has neither their SQL nor the deploy's
value of the setting `migrations`.
"""

import json
from collections.abc import Iterable
from typing import NamedTuple

from roles.app.revisions import has_same_jar

ANY_RELEASE = "*"


class Verdict(NamedTuple):
    """A change of the database. `survivors` are the earlier releases that work with it."""

    key: str
    checksum: str
    name: str
    survivors: list[str]

    def may_break(self, release: str) -> bool:
        return not any(
            each == ANY_RELEASE or has_same_jar(each, release) for each in self.survivors
        )


def render_verdicts(verdicts: Iterable[Verdict]) -> str:
    return "".join(f"{json.dumps(each)}\n" for each in verdicts)


def parse_verdicts(lines: Iterable[str]) -> list[Verdict]:
    return [Verdict(*json.loads(line)) for line in lines]
