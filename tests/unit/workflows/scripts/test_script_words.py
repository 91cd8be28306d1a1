"""Python and the scripts use the same keywords."""

import ast
import re
from collections import Counter

import pytest

from roles.engine.folders import PACKAGES
from roles.engine.scripts import PART, script_part
from roles.engine.steps.lock import ABANDONED, FREED, HELD, LOST, LockAction
from roles.system import steps as package_lists
from session_cluster.commands.backups.restoring import READY, WHOLE
from session_cluster.commands.retire.steps import (
    DELETE,
    KNOWS,
    LEFT,
    OTHER,
    SERVES,
    USER,
    RetireAction,
)
from session_cluster.features.firewall.files import ENABLED_BY_MARKER
from session_cluster.features.firewall.rules import FirewallAction
from tests.unit.doubles.shell_scripts import SHELL_FILES


def text_of(script: str) -> str:
    return SHELL_FILES[script.removesuffix(".sh")].read_text(encoding="utf-8")


LOCK = text_of("lock.sh")
BASICS = script_part("engine/scripts/parts/basics.sh")
RETIRE = text_of("retire.sh")
RETIRE_KEYWORDS = (SERVES, DELETE, KNOWS, OTHER, USER, LEFT)
PACKAGE_LISTS = script_part("system/scripts/parts/package_lists.sh")


def test_lock_sh_prints_locks_after_the_expected_keywords() -> None:
    assert set(re.findall(r'echo "(.*)\$\(cat "\$lock_file"\)"', LOCK)) == {HELD, ABANDONED, FREED}


def test_basics_sh_prints_the_message_for_a_lost_lock() -> None:
    assert [line for line in re.findall(r'echo "(.*)"', BASICS) if "$" not in line] == [LOST]


def test_lock_sh_supports_every_action() -> None:
    assert re.findall(r"^(\w+)\)$", LOCK, re.MULTILINE) == list(LockAction)


def test_firewall_sh_supports_every_action() -> None:
    script = text_of("firewall.sh")
    assert re.findall(r'"\$action" = (\w+)', script) == [FirewallAction.OPEN]
    assert set(re.findall(r"\baction=(\w+)", script)) == set(FirewallAction)


def test_firewall_scripts_find_apps_that_enable_the_firewall() -> None:
    for part in ("facts", "firewall"):
        text = script_part(f"features/firewall/scripts/parts/{part}.sh")
        assert f"grep -q '^{ENABLED_BY_MARKER}'" in text.replace("-qs", "-q")


def test_retire_sh_prints_every_keyword_that_python_reads() -> None:
    parts = map(script_part, PART.findall(RETIRE))
    printed = re.findall(r'\bsay "(\w+ ?)', "\n".join([RETIRE, *parts]))
    # The other lines are messages for the operator.
    assert set(RETIRE_KEYWORDS) <= set(printed)


def test_retire_sh_supports_every_action() -> None:
    assert re.findall(r'"\$action" = (\w+)', RETIRE) == [RetireAction.LOOK]
    assert set(re.findall(r"\baction=(\w+)", RETIRE)) == set(RetireAction)


def test_package_lists_sh_prints_the_holder_of_apts_lock() -> None:
    assert re.findall(r'say "(.*)\$found"', PACKAGE_LISTS) == [package_lists.HELD]


def test_receive_sessions_sh_prints_its_progress() -> None:
    assert re.findall(r"^echo (\w+)$", text_of("receive_sessions.sh"), re.MULTILINE) == [
        *(READY, WHOLE),
    ]


@pytest.mark.thorough
def test_every_keyword_is_defined_only_once_in_python() -> None:
    once = (ABANDONED, FREED, LOST, *RETIRE_KEYWORDS)
    # package_lists.sh prints the same keyword for apt's locks; a Redis ACL starts like USER.
    expected = dict.fromkeys(once, 1) | {HELD: 2, USER: 3}
    constants = Counter(
        node.value
        for package in PACKAGES
        for path in package.rglob("*.py")
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8")))
        if isinstance(node, ast.Constant) and isinstance(node.value, str)
    )
    assert {keyword: constants[keyword] for keyword in expected} == expected
