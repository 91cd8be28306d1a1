"""Overlapping key prefixes, and the password of an external Redis."""

import pytest

from roles.engine.errors import RefusedError
from roles.redis.settings import overlap, supplied_password

SECRET = "S/e+c=r&t!'$"


def test_password_is_read_from_environment_of_this_machine() -> None:
    assert supplied_password("SHOP_REDIS", {"SHOP_REDIS": SECRET}) == SECRET
    assert supplied_password("", {"SHOP_REDIS": SECRET}) == ""


@pytest.mark.parametrize("environment", [{}, {"SHOP_REDIS": ""}, {"shop_redis": SECRET}])
def test_missing_password_variable_is_refused(environment: dict[str, str]) -> None:
    with pytest.raises(RefusedError, match="redis_password_from is 'SHOP_REDIS', but the environm"):
        supplied_password("SHOP_REDIS", environment)


@pytest.mark.parametrize("character", [" ", '"', "\\", "`", "\n", "\0", "\x7f", "ü"])
def test_password_with_unsafe_character_is_refused_and_not_shown(character: str) -> None:
    with pytest.raises(RefusedError) as refused:
        supplied_password("SHOP_REDIS", {"SHOP_REDIS": f"S3cret{character}"})
    assert "has a space, a quote" in str(refused.value) and "S3cret" not in str(refused.value)


@pytest.mark.parametrize(
    ("own", "others", "found"),
    [
        (["cache:"], ["cache:"], ("cache:", "cache:")),
        (["cache:eu:"], ["a:", "cache:"], ("cache:eu:", "cache:")),
        (["a:", "cache"], ["cache:eu:"], ("cache", "cache:eu:")),
        (["cache:"], [""], ("cache:", "")),
        (["cache:"], ["caches:", "locks:"], None),
        ([], ["cache:"], None),
        (["cache:"], [], None),
    ],
)
def test_prefixes_overlap_if_one_starts_with_the_other(
    own: list[str], others: list[str], found: tuple[str, str] | None
) -> None:
    assert overlap(own, others) == found
