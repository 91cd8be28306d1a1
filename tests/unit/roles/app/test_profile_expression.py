"""Spring's profile expressions in the documents of a JAR."""

import pytest

from roles.app.profile_expression import accepts


@pytest.mark.parametrize(
    ("expression", "profiles", "matches"),
    [
        ("prod", "prod", True),
        ("!dev", "prod", True),
        ("!prod", "prod", False),
        ("prod & (eu | us)", "prod us", True),
        ("prod & (eu | us)", "prod", False),
        ("!(eu|us)&prod", "prod", True),
        ("a | b & c", "a", True),
        ("(prod", "prod", False),
        ("prod eu", "prod eu", False),
        ("", "prod", False),
        pytest.param("!" * 5000 + "prod", "prod", False, id="too deep"),
    ],
)
def test_profile_expression_is_evaluated_as_by_spring(
    expression: str, profiles: str, matches: bool
) -> None:
    assert accepts(expression, profiles.split()) is matches
