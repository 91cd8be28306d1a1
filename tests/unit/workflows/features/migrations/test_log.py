"""The app's log shows the outcome of each migration."""

import json
import re

import pytest

from session_cluster.rollout.migration_log import (
    FAILED,
    LINES,
    RAN,
    ROLLED_BACK,
    UNFINISHED,
    outcomes,
)

ADD = 'Migrating schema "public" to version "2 - add"'
DROP = 'Migrating schema `shop` to version "3 - drop" [non-transactional]'
VIEW = 'Migrating schema "public" with repeatable migration "loans view"'
END = 'Successfully applied 2 migrations to schema "public", now at version v3'
FAILS = 'Migration of schema "public" to version "3 - drop" failed! '
SET = "db/changelog/main.xml::add note::the team"


@pytest.mark.parametrize("written", [lambda m: f"INFO 7 : {m}", lambda m: json.dumps({"m": m})])
@pytest.mark.parametrize(
    ("messages", "expected"),
    [
        ([ADD, VIEW, END], {"2 - add": RAN, "loans view": RAN}),
        ([ADD, DROP], {"2 - add": RAN, "3 - drop": UNFINISHED}),
        ([DROP, f"{FAILS}Changes successfully rolled back."], {"3 - drop": ROLLED_BACK}),
        ([DROP, f"{FAILS}Please restore backups"], {"3 - drop": FAILED}),
        ([f"Running Changeset: {SET}"], {SET: UNFINISHED}),
        ([f"Running Changeset: {SET}", f"ChangeSet {SET} ran successfully in 9ms"], {SET: RAN}),
        ([f"ChangeSet {SET} encountered an exception."], {SET: FAILED}),
    ],
)
def test_each_migration_has_its_outcome(messages, expected, written):
    sent = [line for line in map(written, messages) if re.search(LINES, line)]
    assert outcomes(sent) == expected
