"""Files as `--diff` shows them: secrets are masked, and changed secrets marked."""

from collections.abc import Sequence

import pytest
import yaml

from roles.app.environment import plain_names
from roles.app.settings import AppSettings
from roles.app.spring import canonical
from roles.engine.installed_files import (
    CHANGED,
    MASK,
    Line,
    compared,
    environment,
    plain,
    properties,
)
from roles.redis.desired import mask_users
from tests.unit.doubles.role import role_settings

PASSWORD_HASH = "0123456789abcdef" * 4
VALUES = {
    "site": {
        "password": "5ecret",
        "quoted": 'a "5ecret": with # signs',
        "block": "5ecret one\n5ecret two\n",
        "long": "5ecret " * 40,
        "list": ["5ecret", {"deep": "5ecret"}],
        "flow": {},
        "number": 5,
    },
    "5.dots": "5ecret",
}


def shown(lines: Sequence[Line]) -> str:
    return "\n".join(line.shown for line in lines)


PLAIN_NAMES = plain_names(role_settings(AppSettings), uses_tls=False, of_redis=())
shown_environment = environment(lambda name: canonical(name) in PLAIN_NAMES)


def test_environment_masks_all_but_the_kits_own_plain_values() -> None:
    text = (
        '# Session profile: sticky\nSPRING_DATA_REDIS_HOST="a"\n'
        'SPRING_DATA_REDIS_PASSWORD="5ecret"\nDB_PASSWORD="5ecret"\nSPRING_DATA_REDIS_URL="redis://5ecret"\n'
    )
    assert shown(shown_environment(text)) == (
        '# Session profile: sticky\nSPRING_DATA_REDIS_HOST="a"\n'
        f"SPRING_DATA_REDIS_PASSWORD={MASK}\nDB_PASSWORD={MASK}\nSPRING_DATA_REDIS_URL={MASK}"
    )


def test_redis_users_are_shown_without_password_hashes() -> None:
    found = shown(mask_users(f"user site on #{PASSWORD_HASH} resetkeys ~site:*\n"))
    assert found == f"user site on #{MASK} resetkeys ~site:*"


@pytest.mark.parametrize("flow", [False, True, None])
def test_properties_are_shown_without_their_values(flow: bool | None) -> None:
    text = "# Made by the deploy.\n" + yaml.safe_dump(VALUES, default_flow_style=flow)
    lines = properties(text)
    assert [line.text for line in lines] == text.splitlines()
    assert "5ecret" not in shown(lines) and "signs" not in shown(lines)
    for key in ("password", "block", "deep", "number", "5.dots"):
        assert f"{key}:" in shown(lines)


def test_yaml_block_text_is_masked_to_its_last_line() -> None:
    text = "key: |\n  5ecret one\n\n  5ecret two\nother: 1\n"
    found = shown(properties(text)).splitlines()
    assert "5ecret" not in "\n".join(found)
    assert found[-1] == f"other: {MASK}"


def test_invalid_yaml_is_masked_completely() -> None:
    assert shown(properties("a: [5ecret\nb: 5ecret\n")) == f"{MASK}\n{MASK}"


def test_secret_is_marked_as_changed_only_if_it_differs() -> None:
    before, after = (
        shown_environment("SPRING_DATA_REDIS_PASSWORD=1\n"),
        "SPRING_DATA_REDIS_PASSWORD=2\n",
    )
    same, changed = compared(before, before), compared(before, shown_environment(after))
    assert same[0] == same[1]
    assert changed[1] == [f"SPRING_DATA_REDIS_PASSWORD={MASK}{CHANGED}"] != changed[0]
    assert compared([], before)[1] == [f"SPRING_DATA_REDIS_PASSWORD={MASK}"]
    assert compared(plain("a\n"), plain("b\n")) == (["a"], ["b"])
